package main

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
)

// smallWindow is a fixed 64 KiB flow-control window. Larger messages are sent in parts, each after a WINDOW_UPDATE.
const smallWindow = 65_535

var windowCases = []testCase{
	{"windows-answers", func(ctx context.Context, conn *grpc.ClientConn) error {
		for _, size := range []int{1, 65_000, 66_000, 300_000, 4 << 20, 64 << 20} {
			if err := later(ctx, conn, size, 0); err != nil {
				return err
			}
		}
		return nil
	}},
	{"windows-silence", func(ctx context.Context, conn *grpc.ClientConn) error {
		return errors.Join(later(ctx, conn, 300_000, 2000), later(ctx, conn, 66_000, 300))
	}},
	{"windows-requests", func(ctx context.Context, conn *grpc.ClientConn) error {
		return errors.Join(
			echo(ctx, conn, bytes.Repeat([]byte("abc"), 100_000)),
			echo(ctx, conn, bytes.Repeat([]byte("abcd"), 16<<20)))
	}},
	{"windows-stream", func(ctx context.Context, conn *grpc.ClientConn) error {
		return receive(ctx, conn, "5 300000 100", 1_500_000, func() error { return nil })
	}},
}

// The server responds after delayMs, in a later event-loop iteration.
func later(ctx context.Context, conn *grpc.ClientConn, size, delayMs int) error {
	reply, err := invoke(ctx, conn, "Later", []byte(fmt.Sprintf("%d %d", size, delayMs)))
	if err != nil {
		return fmt.Errorf("%d bytes after %d ms: %w", size, delayMs, err)
	}
	if len(reply) != size {
		return fmt.Errorf("want %d bytes, got %d", size, len(reply))
	}
	return nil
}

// dialWindows connects with small windows; caFile is empty without TLS.
func dialWindows(address, caFile string) (*grpc.ClientConn, error) {
	secured := insecure.NewCredentials()
	if caFile != "" {
		pem, err := os.ReadFile(caFile)
		if err != nil {
			return nil, err
		}
		roots := x509.NewCertPool()
		roots.AppendCertsFromPEM(pem)
		secured = credentials.NewTLS(&tls.Config{RootCAs: roots, ServerName: "localhost"})
	}
	return grpc.NewClient(address,
		grpc.WithTransportCredentials(secured),
		grpc.WithStaticStreamWindowSize(smallWindow),
		grpc.WithStaticConnWindowSize(smallWindow),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(1<<30)))
}
