// TLS for TCPCL (RFC 9174 §4.4). Both sides show a certificate from an authority that the other one
// trusts, and the certificate names the node.

import type { Socket } from 'node:net'
import { connect, createServer, type TLSSocket } from 'node:tls'
import { equalBytes } from '@myelin/base'
import { decodeCertificate, der } from '@myelin/identity/x509'
import { tlsGroups, tlsSuites } from '@myelin/transport'
import type { Endpoint } from '../../bundle/endpoint.ts'

export interface BundleTlsOptions {
  /** PEM. */
  readonly key: string
  readonly cert: string
  /** The authorities of the other nodes, as PEM. */
  readonly ca: string
}

/** id-on-bundleEID (RFC 9174 §4.4.1). */
const bundleEidOid = '1.3.6.1.5.5.7.8.11'

/** Starts TLS on a connection after both sides have agreed to it. The side that connected is the client. */
export function secureSocket(
  socket: Socket,
  { key, cert, ca }: BundleTlsOptions,
  isClient: boolean,
): Promise<TLSSocket> {
  const options = {
    key,
    cert,
    ca,
    ciphers: tlsSuites.join(':'),
    ecdhCurve: tlsGroups.join('/'),
    minVersion: 'TLSv1.2',
    rejectUnauthorized: true,
  } as const
  return new Promise((resolve, reject) => {
    const fail = () => reject(new Error('the peer ended the connection during the TLS handshake'))
    if (isClient) {
      // The certificate names a node, not a host, so `namesNode` compares it.
      const secure = connect({ ...options, socket, checkServerIdentity: () => undefined })
      secure.once('secureConnect', () => resolve(secure)).on('error', reject)
      secure.once('close', fail)
      return
    }
    // This server does not listen. It is needed because only servers verify the certificates of clients.
    const server = createServer({ ...options, requestCert: true })
    server.once('secureConnection', resolve).once('tlsClientError', reject)
    socket.once('close', fail)
    server.emit('connection', socket)
  })
}

/** The name of a node in a certificate, as the bytes of its SAN (RFC 9174 §4.4.2). */
export function nodeName(node: Endpoint): Uint8Array {
  return der.explicit(0, der.oid(bundleEidOid), der.explicit(0, der.ia5String(node)))
}

/** True if a certificate belongs to the node, by its bundle endpoint id or by the same id as a URI. */
export function namesNode(certificate: Uint8Array, node: Endpoint): boolean {
  const decoded = decodeCertificate(certificate)
  if (!decoded.ok) return false
  return (decoded.value.subjectAltNames ?? []).some((name) => {
    if (name.kind === 'other') return equalBytes(name.value, nodeName(node))
    return name.kind === 'uri' && name.value === node
  })
}
