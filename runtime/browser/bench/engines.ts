// For the page of page.bench.ts: the cipher of records in WebAssembly and in JavaScript.

import { nodeEngine } from '../../../packages/crypto/src/ciphers/aead.ts'
import { chachaWasmEngine } from '../../../packages/crypto/src/ciphers/chacha-wasm.ts'

export const engines: Readonly<Record<string, unknown>> = {
  webassembly: chachaWasmEngine(),
  javascript: nodeEngine('chacha20-poly1305'),
}
