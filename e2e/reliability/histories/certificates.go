package main

import (
	"os"
	"path/filepath"
	"slices"
	"time"

	"kvorum.io/e2e/harness/local"
)

// issue writes a member's certificate and key into its directory.
func issue(ca *local.Authority, dir, address string) error {
	certificate, key := ca.Issue("member", address, time.Now().Add(local.Validity))
	if err := replaceFile(filepath.Join(dir, "own.key"), key); err != nil {
		return err
	}
	return replaceFile(filepath.Join(dir, "own.crt"), certificate)
}

// trust writes the CA bundle that a member trusts.
func trust(dir string, all ...*local.Authority) error {
	var encoded [][]byte
	for _, a := range all {
		encoded = append(encoded, a.PEM)
	}
	return replaceFile(filepath.Join(dir, "authorities.crt"), slices.Concat(encoded...))
}

func replaceFile(path string, content []byte) error {
	if err := os.WriteFile(path+".new", content, 0o600); err != nil {
		return err
	}
	return os.Rename(path+".new", path)
}

// replaceCertificates rotates the CA without a restart, as documented: all members trust both CAs, then they get new certificates, and then
// the old CA is removed.
func (w *world) replaceCertificates() error {
	w.renewing.Lock()
	defer w.renewing.Unlock()
	next := local.NewAuthority("members")
	dirs := func(do func(dir, address string) error) error {
		for name, address := range w.network.addresses() {
			if err := do(w.network.certificates(name), address); err != nil {
				return err
			}
		}
		time.Sleep(pollPause) // connections that are being made have read the files before
		return nil
	}
	if err := dirs(func(dir, _ string) error { return trust(dir, w.authority, next) }); err != nil {
		return err
	}
	if err := dirs(func(dir, address string) error { return issue(next, dir, address) }); err != nil {
		return err
	}
	w.authority = next
	return dirs(func(dir, _ string) error { return trust(dir, next) })
}
