// A module for a page that tries what its sessions use.

export { chacha20Poly1305, hasWasmAead, verifyEd25519Apart } from '@myelin/crypto'
