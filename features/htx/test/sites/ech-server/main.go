// A TLS server of Go that can decrypt ClientHellos. It tells each client which name it has seen.
package main

import (
	"crypto/tls"
	"encoding/hex"
	"fmt"
	"io"
	"log"
	"net"
	"os"
)

// Arguments: the private key and the ECH configuration in hexadecimal, a PEM file with certificate and key, and
// "retry" for a server that asks each client for a key on P-256.
func main() {
	key, err := hex.DecodeString(os.Args[1])
	check(err)
	config, err := hex.DecodeString(os.Args[2])
	check(err)
	certificate, err := tls.LoadX509KeyPair(os.Args[3], os.Args[3])
	check(err)
	var groups []tls.CurveID
	if len(os.Args) > 4 {
		groups = []tls.CurveID{tls.CurveP256}
	}
	listener, err := tls.Listen("tcp", "127.0.0.1:0", &tls.Config{
		CurvePreferences: groups,
		Certificates:     []tls.Certificate{certificate},
		EncryptedClientHelloKeys: []tls.EncryptedClientHelloKey{
			{Config: config, PrivateKey: key, SendAsRetry: true},
		},
	})
	check(err)
	fmt.Println(listener.Addr().(*net.TCPAddr).Port)
	for {
		connection, err := listener.Accept()
		check(err)
		go answer(connection.(*tls.Conn))
	}
}

func answer(connection *tls.Conn) {
	defer connection.Close()
	if connection.Handshake() != nil {
		return
	}
	state := connection.ConnectionState()
	fmt.Fprintf(connection, "%v %s", state.ECHAccepted, state.ServerName)
	connection.CloseWrite()
	io.Copy(io.Discard, connection)
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
