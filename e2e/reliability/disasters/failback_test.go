package disasters

import (
	"context"
	"slices"
	"strings"

	"kvorum.io/e2e/reliability/disasters/ledger"
)

// failBack moves the clients to the standby and back to the same source, without a loss.
func (w *world) failBack() {
	if w.primary.etcd {
		w.failBackToEtcd()
		return
	}
	if w.primary.sourceFlags == nil {
		w.giveSource(w.primary)
		w.must(w.primary.crash(w.primary.nodes))
	}
	w.switchOver()
	w.switchOver()
}

// switchOver makes a Kvorum source the standby of its own standby.
func (w *world) switchOver() {
	w.settle()
	w.primary.link.LeadTo(w.standby.urls()...)
	w.moveClients()
	w.await(ledger.KeepsSessions, "the source to follow its standby", w.primary.follow)
	w.promote()
}

// failBackToEtcd uses long leases, because an expiry in etcd is a documented reason for the mirror to fail.
func (w *world) failBackToEtcd() {
	w.stopClients()
	w.startClients(longLeases)
	w.awaitSessions()
	w.catchUp()
	w.moveClients()
	w.promote()
	w.changeUsers()
	w.advance(6)

	w.front.LeadTo()
	mirror := slices.Concat([]string{"mirror", "--exact", "--until-caught-up", "--source", w.primary.endpoints(), "--destination", w.standby.endpoints()},
		w.login("--source-"), w.login("--destination-"))
	if w.chance() {
		w.interruption = killCommand
	}
	var r result
	w.await(ledger.KeepsUp, "the mirror", func(context.Context) error {
		r = w.kvorum(mirror...)
		return until(!strings.Contains(r.output, "still changes"), r)
	})
	w.require(ledger.KeepsUp, "the mirror carries every transaction", r.code == 0, r)
	history := w.history()
	head := history.Head().Revision
	w.primary, w.standby = w.standby, w.primary
	w.check("etcd has the last state after a failback", history.Existed(ledger.KeepsUp, w.stateOf(ledger.KeepsUp, w.primary.connection, 0), head))
	w.record(history.Fork(head, 0))
	w.checkUsers(ledger.KeepsSessions)
	w.newStandby(len(w.standby.nodes))
	w.reconnect()
	w.awaitSessions()
	w.stopClients()
	w.startClients(shortLeases)
}
