// Each layer of the design has a workspace.
// data-flow.e2e.test.ts shows them working together, and bluetooth.e2e.test.ts shows Bluetooth.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { verifies } from '@myelin/testkit'

const root = join(import.meta.dirname, '../../../..')

const layers = {
  TCP: ['@myelin/transport', 'tcp'],
  QUIC: ['@myelin/transport', 'quic'],
  WebSocket: ['@myelin/transport', 'websocket'],
  mixnode: ['@myelin/mix', 'MixNode'],
  DTN: ['@myelin/dtn', 'BundleNode'],
  'convergence layers': ['@myelin/dtn/shell', 'BundleNetwork'],
  'TLS of a browser': ['@myelin/htx/tls', 'TlsClient'],
  camouflage: ['@myelin/htx/tls', 'chromiumTemplates'],
  HTX: ['@myelin/htx', 'HtxSession'],
  Noise: ['@myelin/crypto', 'HandshakeState'],
  receipts: ['@myelin/mail', 'verifyReceipt'],
  fabric: ['@myelin/fabric', 'Fabric'],
  vault: ['@myelin/vault', 'Vault'],
  'federated learning': ['@myelin/learning', 'FederatedSession'],
  navigator: ['@myelin/mail', 'scoreOf'],
  BitChat: ['@myelin/dtn', 'BitChatMesh'],
} as const

test('each layer has its package, and the library for C has its header', async () => {
  verifies('R205')
  const missing: string[] = []
  for (const [layer, [entry, name]] of Object.entries(layers)) {
    const module = await import(entry)
    if (module[name] === undefined) missing.push(layer)
  }
  assert.deepEqual(missing, [])
  assert.match(readFileSync(join(root, 'sdks/c/myelin.h'), 'utf8'), /myelin_send\(/)
})
