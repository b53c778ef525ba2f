// The vectors of the libp2p specifications: keys, and certificates that tell a peer id.

import { createPrivateKey, sign } from 'node:crypto'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { systemClock } from '@myelin/base/system'
import { Ed25519KeyPair } from '@myelin/crypto'
import { decodePeerKey, peerOfCertificate } from '@myelin/libp2p'
import { failed, hex, judge, readJson, type Verdict } from './crypto-vectors.ts'
import type { Suite } from './suite.ts'

interface CertificateCase {
  readonly id: number
  readonly title: string
  readonly certificate_der_hex: string
  /** Null where it must be refused. */
  readonly peerId: string | null
}

const files = { keys: 'keys.json', certificates: 'tls-certs.json' } as const
const message = new TextEncoder().encode('libp2p')
const keyTypes = { rsa: 0, ed25519: 1, secp256k1: 2 } as const
/** What SEC 1 §C.4 puts around a private key of secp256k1. */
const sec1 = { head: hex('302e0201010420'), curve: hex('a00706052b8104000a') }

export const libp2p: Suite = {
  name: 'libp2p',
  describes: 'public keys of libp2p, and the certificates that its peers show in TLS',
  *run(directory) {
    const keys = join(directory, files.keys)
    if (existsSync(keys)) {
      const texts = readJson<Readonly<Record<string, string>>>(keys)
      for (const name of Object.keys(texts))
        yield judge(files.keys, name, () => checkKey(name, texts))
    }
    const certificates = join(directory, files.certificates)
    if (!existsSync(certificates)) return
    for (const testcase of readJson<readonly CertificateCase[]>(certificates))
      yield judge(files.certificates, `${testcase.id}: ${testcase.title}`, () =>
        checkCertificate(testcase),
      )
  },
}

/** A public key is read; what a private one signs is genuine to the public one beside it. */
function checkKey(name: string, keys: Readonly<Record<string, string>>): Verdict {
  const key = decodePeerKey(hex(keys[name.replace('private', 'public')]?.toLowerCase() ?? ''))
  if (!key.ok) return failed(`refused: ${key.fault}`)
  if (!name.includes('private')) return true
  const signature = signWith(hex(keys[name]?.toLowerCase() ?? ''))
  return key.value.verify(message, signature) || failed('its signature is refused')
}

/** Agents have no private keys of these forms, so this is the suite's own: seed, PKCS#1, SEC 1 or a bare number, behind the key type. */
function signWith(encoded: Uint8Array): Uint8Array {
  const data = encoded.subarray(encoded.length < 0x80 + 4 ? 4 : 5)
  if (encoded[1] === keyTypes.ed25519)
    return Ed25519KeyPair.fromSeed(data.subarray(0, 32)).sign(message)
  const type = encoded[1] === keyTypes.rsa ? 'pkcs1' : 'sec1'
  const key = Buffer.concat(
    encoded[1] === keyTypes.secp256k1 ? [sec1.head, data, sec1.curve] : [data],
  )
  return sign('sha256', message, createPrivateKey({ key, format: 'der', type }))
}

function checkCertificate({ certificate_der_hex: text, peerId }: CertificateCase): Verdict {
  const peer = peerOfCertificate(hex(text), systemClock.wallMs())
  if ((peer.ok ? peer.value : null) === peerId) return true
  return failed(peer.ok ? `read as ${peer.value}` : `refused: ${peer.fault}`)
}
