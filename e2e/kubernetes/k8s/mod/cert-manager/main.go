// Runs cert-manager's controllers for Certificates and for the issuers CA and SelfSigned, against the cluster in KUBECONFIG.
// The published module has the controllers but no main package. The other issuers need services on the internet.
package main

import (
	"context"
	"io"
	"log"
	"os"
	"time"

	"github.com/cert-manager/cert-manager/pkg/controller"

	_ "github.com/cert-manager/cert-manager/pkg/controller/certificaterequests/approver"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificaterequests/ca"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificaterequests/selfsigned"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/issuing"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/keymanager"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/readiness"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/requestmanager"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/revisionmanager"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/trigger"
	_ "github.com/cert-manager/cert-manager/pkg/controller/issuers"
	_ "github.com/cert-manager/cert-manager/pkg/issuer/ca"
	_ "github.com/cert-manager/cert-manager/pkg/issuer/selfsigned"
)

const workers = 2

func main() {
	ctx := context.Background()
	options := controller.ContextOptions{Kubeconfig: os.Getenv("KUBECONFIG")}
	if options.Kubeconfig == "" {
		log.Fatal("KUBECONFIG is not set; set it to the kubeconfig of the test cluster")
	}
	// These are cert-manager's documented defaults, so a failed request is not retried sooner than in production.
	options.CertificateRequestMinimumBackoffDuration = time.Hour
	options.CertificateRequestMaximumBackoffDuration = 32 * time.Hour
	factory, err := controller.NewContextFactory(ctx, options)
	if err != nil {
		log.Fatalf("cannot connect to the cluster: %v", err)
	}
	for name, create := range controller.Known() {
		created, err := create(factory)
		if err != nil {
			log.Fatalf("cannot create the controller %s: %v", name, err)
		}
		go func() { log.Fatalf("the controller %s stopped: %v", name, created.Run(workers, ctx)) }()
	}
	shared, err := factory.Build()
	if err != nil {
		log.Fatalf("cannot create the informers: %v", err)
	}
	shared.SharedInformerFactory.Start(ctx.Done())
	shared.KubeSharedInformerFactory.Start(ctx.Done())
	// The end of the input stops the controllers, so they cannot outlive the test that started them.
	if _, err := io.Copy(io.Discard, os.Stdin); err != nil {
		log.Fatalf("cannot read the standard input: %v", err)
	}
}
