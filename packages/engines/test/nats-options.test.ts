// Which name the certificate of each server in a cluster of NATS has to have.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ConnectionOptions, PeerCertificate } from 'node:tls'
import type { Server } from '@nats-io/transport-node'
import { tlsOf } from '../src/nats-options.ts'

function isAccepted(url: string, hostname: string, subjectaltname: string): boolean {
  const { tls, reconnectToServer } = tlsOf(url)
  reconnectToServer?.([{ hostname } as Server], null)
  const certificate = { subject: {}, subjectaltname } as PeerCertificate
  return (tls as ConnectionOptions).checkServerIdentity?.('localhost', certificate) === undefined
}

test('a further server has to prove its own IP address, not that of the first', () => {
  assert.ok(isAccepted('tls://10.0.0.1:4222', '10.0.0.2', 'IP Address:10.0.0.2'))
  assert.ok(!isAccepted('tls://10.0.0.1:4222', '10.0.0.2', 'IP Address:10.0.0.1, DNS:localhost'))
})

test('servers behind one name have to prove that name', () => {
  assert.ok(isAccepted('tls://nats.example:4222', '10.0.0.2', 'DNS:nats.example'))
  assert.ok(!isAccepted('tls://nats.example:4222', '10.0.0.2', 'IP Address:10.0.0.2'))
})
