package disasters

import (
	"context"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"kvorum.io/e2e/harness/suite"
	"kvorum.io/e2e/reliability/disasters/ledger"
)

func (w *world) createRoot() {
	w.addUser(root)
	w.retry("root's role", func(ctx context.Context) error {
		return suite.ErrorOf(w.primary.UserGrantRole(ctx, &pb.AuthUserGrantRoleRequest{User: root, Role: root}))
	})
	w.addUser(w.unique("user"))
	if w.auth {
		w.retry("authentication", func(ctx context.Context) error {
			return suite.ErrorOf(w.primary.AuthEnable(ctx, &pb.AuthEnableRequest{}))
		})
	}
}

func (w *world) addUser(name string) {
	w.retry("a new user", func(ctx context.Context) error {
		return unless(suite.ErrorOf(w.primary.UserAdd(ctx, &pb.AuthUserAddRequest{Name: name, Password: name})), rpctypes.ErrUserAlreadyExist)
	})
	w.recorder.history.SetUsers(append(w.recorder.history.Users(), name))
}

// changeUsers adds a user and deletes another.
func (w *world) changeUsers() {
	history := w.recorder.history
	leaving := slices.Max(history.Users())
	w.addUser(w.unique("user"))
	w.retry("the deletion of a user", func(ctx context.Context) error {
		return unless(suite.ErrorOf(w.primary.UserDelete(ctx, &pb.AuthUserDeleteRequest{Name: leaving})), rpctypes.ErrUserNotFound)
	})
	history.SetUsers(slices.DeleteFunc(history.Users(), func(name string) bool { return name == leaving }))
}

// checkUsers requires that the primary has the ledger's users, with their passwords.
func (w *world) checkUsers(p ledger.Promise) {
	users := read(w, w.primary.users)
	w.check("a new primary has the users", w.recorder.history.UsersAreCurrent(p, users))
	if !w.auth {
		return
	}
	for _, name := range users {
		w.await(p, "the login of "+name, func(ctx context.Context) error {
			return suite.ErrorOf(w.primary.Authenticate(ctx, &pb.AuthenticateRequest{Name: name, Password: name}))
		})
		w.counts.add("check: a password still works")
	}
}
