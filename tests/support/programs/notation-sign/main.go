// Signs a manifest in a registry with the Notary Project's own library, as `notation sign` does:
//
//	notation-sign -key KEY.pem -chain CHAIN.pem [-format cose] [-expiry 24h] [-meta KEY=VALUE]
//	    [-tsa URL -tsa-root ROOT.pem] HOST:PORT/REPOSITORY@DIGEST
//
// The registry is spoken to over plain HTTP.
package main

import (
	"context"
	"crypto/x509"
	"flag"
	"fmt"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/notaryproject/notation-core-go/revocation"
	"github.com/notaryproject/notation-core-go/revocation/purpose"
	"github.com/notaryproject/notation-go"
	notationregistry "github.com/notaryproject/notation-go/registry"
	"github.com/notaryproject/notation-go/signer"
	"github.com/notaryproject/tspclient-go"
	"oras.land/oras-go/v2/registry/remote"
)

// Asks the authority at url for the time of each signature; root is its CA.
func stampBy(options *notation.SignOptions, url, root string) error {
	pem, err := os.ReadFile(root)
	if err != nil {
		return err
	}
	options.TSARootCAs = x509.NewCertPool()
	options.TSARootCAs.AppendCertsFromPEM(pem)
	if options.Timestamper, err = tspclient.NewHTTPTimestamper(nil, url); err != nil {
		return err
	}
	options.TSARevocationValidator, err = revocation.NewWithOptions(revocation.Options{
		OCSPHTTPClient:   http.DefaultClient,
		CertChainPurpose: purpose.Timestamping,
	})
	return err
}

func run() error {
	key := flag.String("key", "", "private key")
	chain := flag.String("chain", "", "certificates, the signer's first, the root's last")
	format := flag.String("format", "jws", "jws or cose")
	expiry := flag.Duration("expiry", 0, "how long the signature counts")
	meta := flag.String("meta", "", "KEY=VALUE to sign with it")
	url := flag.String("tsa", "", "timestamp authority")
	root := flag.String("tsa-root", "", "its CA")
	flag.Parse()

	options := notation.SignOptions{ArtifactReference: flag.Arg(0)}
	options.SignatureMediaType = map[string]string{
		"jws": "application/jose+json", "cose": "application/cose"}[*format]
	options.ExpiryDuration = expiry.Truncate(time.Second)
	if name, value, found := strings.Cut(*meta, "="); found {
		options.UserMetadata = map[string]string{name: value}
	}
	if *url != "" {
		if err := stampBy(&options, *url, *root); err != nil {
			return err
		}
	}
	by, err := signer.NewGenericSignerFromFiles(*key, *chain)
	if err != nil {
		return err
	}
	repository, err := remote.NewRepository(flag.Arg(0))
	if err != nil {
		return err
	}
	repository.PlainHTTP = true
	_, err = notation.Sign(context.Background(), by, notationregistry.NewRepository(repository),
		options)
	return err
}

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "notation-sign:", err)
		os.Exit(1)
	}
}
