// Each layer of the design is there for users, under a name that the package `myelin` exports.
// data-flow.e2e.test.ts shows them working together, and bluetooth.e2e.test.ts shows Bluetooth.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { verifies } from '@myelin/testkit'

const root = join(import.meta.dirname, '../../../..')

const layers = {
  TCP: ['./transport', 'tcp'],
  QUIC: ['./transport', 'quic'],
  WebSocket: ['./transport', 'websocket'],
  mixnode: ['./privacy', 'MixNode'],
  DTN: ['./dtn', 'BundleNode'],
  'convergence layers': ['./node/dtn', 'BundleNetwork'],
  'TLS of a browser': ['./privacy/tls', 'TlsClient'],
  camouflage: ['./privacy/tls', 'chromiumTemplates'],
  HTX: ['./privacy', 'HtxSession'],
  Noise: ['./crypto', 'HandshakeState'],
  receipts: ['./fabric', 'verifyReceipt'],
  fabric: ['./fabric', 'Fabric'],
  vault: ['./vault', 'Vault'],
  'federated learning': ['./learning', 'FederatedSession'],
  navigator: ['./fabric', 'scoreOf'],
  BitChat: ['./dtn', 'BitChatMesh'],
} as const

test('the package exports each layer, and the library for C has its header', async () => {
  verifies('R205')
  const { exports } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
  const missing: string[] = []
  for (const [layer, [entry, name]] of Object.entries(layers)) {
    const module = await import(join(root, exports[entry]['@myelin/source']))
    if (module[name] === undefined) missing.push(layer)
  }
  assert.deepEqual(missing, [])
  assert.match(readFileSync(join(root, 'sdks/c/myelin.h'), 'utf8'), /myelin_send\(/)
})
