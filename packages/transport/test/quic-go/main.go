// The other side of quic-foreign.ts: QUIC as quic-go speaks it, with the key exchange
// X25519MLKEM768 and no other.
//
// `client PORT` sends bytes to a listener of Myelin and prints how many came back unchanged.
// `server CERTIFICATE KEY` prints its port and sends back what comes, until its input ends. It makes
// each client prove its address with a Retry.
package main

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"os"

	"github.com/quic-go/quic-go"
)

// The first bytes of the main stream: kind 1, an IPv4 address and its port.
var greeting = []byte{1, 4, 127, 0, 0, 1, 0, 9}

func main() {
	config := &tls.Config{NextProtos: []string{"myelin"}, CurvePreferences: []tls.CurveID{tls.X25519MLKEM768}}
	if os.Args[1] == "client" {
		// The certificate of a listener proves nothing. The session inside does.
		config.InsecureSkipVerify = true
		dial(config, os.Args[2])
		return
	}
	config.Certificates = []tls.Certificate{must(tls.LoadX509KeyPair(os.Args[2], os.Args[3]))}
	socket := must(net.ListenUDP("udp4", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)}))
	transport := quic.Transport{Conn: socket, VerifySourceAddress: func(net.Addr) bool { return true }}
	go echo(must(transport.Listen(config, nil)))
	fmt.Println(socket.LocalAddr().(*net.UDPAddr).Port)
	must(io.ReadAll(os.Stdin))
}

func dial(config *tls.Config, port string) {
	connection := must(quic.DialAddr(context.Background(), "127.0.0.1:"+port, config, nil))
	defer connection.CloseWithError(0, "")
	stream := must(connection.OpenStream())
	must(stream.Write(greeting))
	must(io.ReadFull(stream, make([]byte, len(greeting))))
	sent := make([]byte, 100_000)
	must(rand.Read(sent))
	go func() {
		must(stream.Write(sent))
		stream.Close()
	}()
	if back := must(io.ReadAll(stream)); bytes.Equal(back, sent) {
		fmt.Println(len(back))
	} else {
		fmt.Println(-1)
	}
}

func echo(listener *quic.Listener) {
	connection := must(listener.Accept(context.Background()))
	stream := must(connection.AcceptStream(context.Background()))
	must(io.ReadFull(stream, make([]byte, len(greeting))))
	must(stream.Write(greeting))
	must(io.Copy(stream, stream))
	stream.Close()
}

func must[Value any](value Value, err error) Value {
	if err != nil {
		panic(err)
	}
	return value
}
