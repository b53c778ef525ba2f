// A web server of Go for the tests of the TLS client: port, file with key and certificate, and whether to ask
// for another key exchange.
package main

import (
	"crypto/tls"
	"fmt"
	"log"
	"net/http"
	"os"
)

func main() {
	config := &tls.Config{}
	if os.Args[3] == "true" {
		config.CurvePreferences = []tls.CurveID{tls.CurveP256}
	}
	page := func(answer http.ResponseWriter, asked *http.Request) {
		fmt.Fprintf(answer, "%s resumed=%t %s", asked.Proto, asked.TLS.DidResume, asked.UserAgent())
	}
	server := &http.Server{Addr: "127.0.0.1:" + os.Args[1], TLSConfig: config, Handler: http.HandlerFunc(page)}
	log.Fatal(server.ListenAndServeTLS(os.Args[2], os.Args[2]))
}
