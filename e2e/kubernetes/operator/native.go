package main

import "time"

// isNative reports whether this is the scenario that needs GraalVM, which runs only when it is named.
func isNative(s scenario) bool { return s.name == "native" }

// native performs a rolling update to the native image under writes. In later scenarios, the members and agents run that image.
func native(w *world) error {
	d := w.the()
	before, err := d.uids()
	if err != nil {
		return err
	}
	return d.underWrites("native", 1, func(*ledger) error {
		if err := d.patch(`{"image": {"repository": "` + storeImage + `-native"}}`); err != nil {
			return err
		}
		return d.rolled(before, 6*time.Minute)
	})
}
