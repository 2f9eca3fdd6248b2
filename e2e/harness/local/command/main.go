// The command e2e/cluster gives scripts the clusters of package local.
//
// The first call for a directory starts a supervisor process, which is the parent of the members and holds their ports. Each call sends its
// arguments to that process through a Unix socket in the directory and prints the response.
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"kvorum.io/e2e/harness/local"
)

const usage = `Runs a cluster on loopback with any server program that takes etcd's flags.

  cluster start PROGRAM DIR MEMBERS BASEPORT [SERVER FLAG...]
        Starts the members, waits until all are healthy, and prints their endpoints (host:port,...).
        BASEPORT 0 takes free ports. Otherwise member i serves clients on BASEPORT+10*i and peers on the next port.
        Member i is called m<i>. Its data is in DIR/m<i>, its log in DIR/m<i>.log, and its process ID in line i+1 of DIR/pids.
        NAME=PREFIX calls the members PREFIX<i>.
        TLS=DIR requires mTLS on all ports, with server.crt, server.key.insecure and ca.crt of that directory.
  cluster create PROGRAM DIR MEMBERS BASEPORT [SERVER FLAG...]
        Does the same but starts no member, so that a backup can be restored first.
  cluster restart DIR [MEMBER [PROGRAM]]
        Stops what runs and starts it on its data. Waits until all members are healthy, or until MEMBER serves local reads.
        MEMBER keeps PROGRAM for later restarts.
  cluster add DIR MEMBER    Prepares a member that joins, and prints its peer URL. Call "etcdctl member add", then "restart".
  cluster kill DIR [MEMBER] Sends SIGKILL to one member or to all. Their ports stay reserved.
  cluster stop DIR MEMBER   Sends SIGTERM to one member and waits for its exit. Its ports stay reserved.
  cluster stop DIR          Ends all members and releases all ports. Deleting DIR does so too.
  cluster members DIR       Prints for each member: name, process ID (0 if down), client URL, peer URL, seconds of its last start.
  cluster ports DIR COUNT   Reserves COUNT consecutive ports for other programs, and prints the first. DIR needs no cluster.
  cluster build             Only builds this command.
`

const (
	socketName = "cluster.sock"
	// responseLimit bounds a call that waits for another call and then for members.
	responseLimit = 3 * local.StartLimit
)

// request is one call, with its paths made absolute.
type request struct {
	Verb    string
	Dir     string
	Program string
	Member  string
	Count   int // of members or ports
	Options local.Options
	Flags   []string
	Env     []string
}

type response struct {
	Output string
	Error  string
}

func main() {
	args := os.Args[1:]
	if len(args) == 2 && args[0] == superviseVerb {
		exitOn(supervise(args[1]))
		return
	}
	if len(args) == 1 && slices.Contains([]string{"help", "-h", "--help"}, args[0]) {
		fmt.Print(usage)
		return
	}
	r, err := parse(args)
	if err != nil {
		fmt.Fprintf(os.Stderr, "cluster: %v\n\n%s", err, usage)
		os.Exit(2)
	}
	exitOn(call(r))
}

func exitOn(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, "cluster:", err)
		os.Exit(1)
	}
}

func parse(args []string) (r request, err error) {
	if len(args) < 2 {
		return r, errors.New("a command and a directory are required")
	}
	r = request{Verb: args[0], Dir: args[1], Env: os.Environ()}
	rest := args[2:]
	switch {
	case (r.Verb == "start" || r.Verb == "create") && len(rest) >= 3:
		r.Program, r.Dir, r.Flags = args[1], rest[0], rest[3:]
		r.Options = local.Options{NamePrefix: os.Getenv("NAME"), TLSDir: os.Getenv("TLS")}
		if r.Count, err = number("MEMBERS", rest[1], 1, 100); err == nil {
			r.Options.BasePort, err = number("BASEPORT", rest[2], 0, 65535)
		}
	case r.Verb == "ports" && len(rest) == 1:
		r.Count, err = number("COUNT", rest[0], 1, 1000)
	case r.Verb == "restart" && len(rest) == 2:
		r.Member, r.Program = rest[0], rest[1]
	case slices.Contains([]string{"restart", "add", "kill", "stop"}, r.Verb) && len(rest) == 1 && rest[0] != "":
		r.Member = rest[0]
	case slices.Contains([]string{"restart", "members", "kill", "stop"}, r.Verb) && len(rest) == 0:
	default:
		err = fmt.Errorf("%q is not a command with the right number of arguments", strings.Join(args, " "))
	}
	if err == nil && r.Dir == "" {
		err = errors.New("DIR is empty")
	}
	if err == nil {
		r.Dir, err = filepath.Abs(r.Dir)
	}
	if err == nil && strings.Contains(r.Program, "/") {
		r.Program, err = filepath.Abs(r.Program)
	}
	return r, err
}

func number(name, text string, least, most int) (int, error) {
	n, err := strconv.Atoi(text)
	if err != nil || n < least || n > most {
		return 0, fmt.Errorf("%s must be a number from %d to %d, not %q", name, least, most, text)
	}
	return n, nil
}

func call(r request) error {
	// Cleanup code may stop a cluster twice, or after a failed start.
	stopsAll := r.Verb == "stop" && r.Member == ""
	conn, err := connect(r.Dir, slices.Contains([]string{"start", "create", "ports"}, r.Verb))
	if noSupervisor(err) {
		if stopsAll {
			return nil
		}
		return fmt.Errorf("no cluster runs in %s; start one first", r.Dir)
	}
	if err != nil {
		return err
	}
	defer conn.Close()
	answer, err := exchange(conn, r)
	switch {
	case stopsAll && (errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE)):
		return nil // The supervisor was already exiting.
	case err != nil:
		return fmt.Errorf("the supervisor gave no response (%w); see %s", err, filepath.Join(r.Dir, supervisorLog))
	case answer.Error != "":
		return errors.New(answer.Error)
	}
	fmt.Print(answer.Output)
	return nil
}

// exchange returns when the connection is closed, which a supervisor that ends does by exiting.
func exchange(conn net.Conn, r request) (answer response, err error) {
	if err := errors.Join(conn.SetDeadline(time.Now().Add(responseLimit)), json.NewEncoder(conn).Encode(r)); err != nil {
		return answer, err
	}
	body, err := io.ReadAll(conn)
	if err == nil {
		err = json.Unmarshal(body, &answer)
	}
	return answer, err
}

func noSupervisor(err error) bool {
	var dial *net.OpError
	return errors.As(err, &dial) && (errors.Is(err, os.ErrNotExist) || errors.Is(err, syscall.ECONNREFUSED))
}

// connect dials the directory's supervisor, and starts one if there is none and launch is set.
func connect(dir string, launch bool) (net.Conn, error) {
	workingDir, err := os.Getwd()
	if err != nil {
		return nil, err
	}
	if launch {
		if err := os.MkdirAll(dir, 0o755); err != nil {
			return nil, err
		}
	}
	// A socket's path is limited to about 100 bytes, so it is used relative to its directory.
	if err := os.Chdir(dir); err != nil {
		return nil, &net.OpError{Op: "dial", Net: "unix", Err: err}
	}
	// The lock keeps two calls from starting a supervisor each.
	lock, err := os.Open(".")
	if err != nil {
		return nil, err
	}
	defer lock.Close()
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX); err != nil {
		return nil, err
	}
	conn, err := net.Dial("unix", socketName)
	if !launch || !noSupervisor(err) {
		return conn, err
	}
	if err := launchSupervisor(dir, workingDir); err != nil {
		return nil, fmt.Errorf("cannot start a supervisor in %s: %w", dir, err)
	}
	return net.Dial("unix", socketName)
}

// launchSupervisor hands a listening socket to a new supervisor. That stays in the caller's process group, so a signal to the group ends the cluster.
func launchSupervisor(dir, workingDir string) error {
	if err := os.RemoveAll(socketName); err != nil {
		return err
	}
	umask := syscall.Umask(0o077) // Whoever can connect can run programs as this user.
	listener, err := net.ListenUnix("unix", &net.UnixAddr{Name: socketName})
	syscall.Umask(umask)
	if err != nil {
		return err
	}
	listener.SetUnlinkOnClose(false)
	defer listener.Close()
	socket, err := listener.File()
	if err != nil {
		return err
	}
	defer socket.Close()
	log, err := os.Create(supervisorLog)
	if err != nil {
		return err
	}
	defer log.Close()
	self, err := os.Executable()
	if err != nil {
		return err
	}
	cmd := exec.Command(self, superviseVerb, dir)
	cmd.Dir, cmd.Stdout, cmd.Stderr, cmd.ExtraFiles = workingDir, log, log, []*os.File{socket}
	return cmd.Start()
}
