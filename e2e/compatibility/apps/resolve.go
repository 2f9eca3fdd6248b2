//go:build ignore

// Command resolve prints the addresses that Go's own resolver finds for a name, or the kind of its error.
package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
)

func main() {
	resolver := net.Resolver{PreferGo: true}
	found, err := resolver.LookupIP(context.Background(), "ip", os.Args[1])
	var failure *net.DNSError
	switch {
	case errors.As(err, &failure) && failure.IsNotFound:
		fmt.Println("unknown")
	case err != nil:
		fmt.Println("failed")
	}
	for _, address := range found {
		fmt.Println(address)
	}
}
