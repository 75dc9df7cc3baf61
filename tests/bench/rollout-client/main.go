// Many machines pull one image, each with containerd's own resolver, transport, retries and time limits.
// The result is one JSON object: the seconds until the last pull ended, and the number of each error.
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/containerd/containerd/v2/core/remotes"
	"github.com/containerd/containerd/v2/core/remotes/docker"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
	"golang.org/x/sync/errgroup"
)

const concurrentDownloads = 3 // The default of containerd's CRI plugin.

var (
	image     = flag.String("image", "", "HOST/REPOSITORY:TAG; the host is never looked up")
	addresses = flag.String("addresses", "", "the addresses of that host, with ports, separated by commas")
	machines  = flag.Int("machines", 1, "the number of machines")
	within    = flag.Duration("within", 0, "the time over which their starts are spread")
)

// Tries the addresses in turn, as with a name that has several.
func dial(ctx context.Context, machine int) (connection net.Conn, err error) {
	all := strings.Split(*addresses, ",")
	for i := range all {
		dialer := net.Dialer{Timeout: 30 * time.Second}
		if connection, err = dialer.DialContext(ctx, "tcp", all[(machine+i)%len(all)]); err == nil {
			break
		}
	}
	return connection, err
}

// Only the first machine checks digests, because all share the registry's processors.
func fetch(ctx context.Context, fetcher remotes.Fetcher, wanted ocispec.Descriptor, machine int, out io.Writer) error {
	body, err := fetcher.Fetch(ctx, wanted)
	if err != nil {
		return err
	}
	defer body.Close()
	verifier := wanted.Digest.Verifier()
	if machine == 0 {
		out = io.MultiWriter(out, verifier)
	}
	size, err := io.Copy(out, body)
	if err == nil && (size != wanted.Size || (machine == 0 && !verifier.Verified())) {
		err = fmt.Errorf("wrong content for %s", wanted.Digest)
	}
	return err
}

// Like containerd's ConfigureHosts(), this makes a new transport and login for resolving, and again for fetching.
func hostsOf(machine int) docker.RegistryHosts {
	return func(host string) ([]docker.RegistryHost, error) {
		transport := docker.DefaultHTTPTransport(nil)
		transport.Proxy = nil
		transport.DialContext = func(ctx context.Context, _, _ string) (net.Conn, error) { return dial(ctx, machine) }
		client := &http.Client{Transport: transport}
		authorizer := docker.NewDockerAuthorizer(docker.WithAuthClient(client), docker.WithAuthCreds(
			func(string) (string, string, error) { return os.Getenv("PULL_USER"), os.Getenv("PULL_PASSWORD"), nil }))
		return docker.ConfigureDefaultRegistries(docker.WithClient(client), docker.WithAuthorizer(authorizer))(host)
	}
}

func pull(ctx context.Context, machine int) error {
	resolver := docker.NewResolver(docker.ResolverOptions{Hosts: hostsOf(machine)})
	name, root, err := resolver.Resolve(ctx, *image)
	if err != nil {
		return err
	}
	fetcher, err := resolver.Fetcher(ctx, name)
	if err != nil {
		return err
	}
	var text bytes.Buffer
	var manifest ocispec.Manifest
	if err := fetch(ctx, fetcher, root, machine, &text); err != nil {
		return err
	}
	if err := json.Unmarshal(text.Bytes(), &manifest); err != nil {
		return err
	}
	var downloads errgroup.Group
	downloads.SetLimit(concurrentDownloads)
	for _, blob := range append([]ocispec.Descriptor{manifest.Config}, manifest.Layers...) {
		downloads.Go(func() error { return fetch(ctx, fetcher, blob, machine, io.Discard) })
	}
	return downloads.Wait()
}

func main() {
	flag.Parse()
	ctx, cancel := context.WithTimeout(context.Background(), *within+5*time.Minute)
	defer cancel()
	var pulls sync.WaitGroup
	results, begun := make([]error, *machines), time.Now()
	for machine := range results {
		pulls.Go(func() {
			time.Sleep(*within * time.Duration(machine) / time.Duration(*machines))
			results[machine] = pull(ctx, machine)
		})
	}
	pulls.Wait()
	failures := map[string]int{}
	for _, err := range results {
		if err != nil {
			failures[err.Error()]++
		}
	}
	result := map[string]any{"seconds": time.Since(begun).Seconds(), "failures": failures}
	if err := json.NewEncoder(os.Stdout).Encode(result); err != nil {
		os.Exit(1)
	}
}
