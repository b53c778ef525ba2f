// Quotes of a TPM 2.0, as "myelin keys quote" writes them. Nothing in a quote shows that its key is
// in a TPM, so the policy names the key.

import {
  ByteReader,
  base64Decode,
  concatBytes,
  hexDecode,
  hexEncode,
  latin1Decode,
  parseBoundedJson,
} from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import { verifyQuote } from '@myelin/keystore/tpm'
import { replayEventLog } from './event-log.ts'
import {
  type Evidence,
  type EvidencePolicy,
  type EvidenceVerdict,
  genuine,
  malformed,
  refuse,
} from './evidence.ts'

const sha1Bank = 4

export function readTpm(
  { report, eventLog }: Evidence,
  { keys = [] }: EvidencePolicy,
): EvidenceVerdict {
  const parsed = parseBoundedJson(latin1Decode(report))
  if (!parsed.ok) return malformed
  const document = parsed.value as Readonly<Record<string, unknown>>
  // The documents of go-attestation name the hash of their quote.
  if ((document.Quote as { Alg?: unknown } | undefined)?.Alg === sha1Bank)
    return refuse('evidence_algorithm', 'this TPM quote uses SHA-1, which can be forged')
  if (document.format !== 'myelin-tpm-quote' || document.version !== 1)
    return refuse('evidence_unknown', 'this JSON is not a quote of "myelin keys quote"')
  const [attest, signature] = [document.attest, document.signature].map((text) =>
    typeof text === 'string' ? base64Decode(text) : undefined,
  )
  if (attest === undefined || signature === undefined) return malformed
  const pcrs = Object.entries(document.pcrs ?? {}).map(([index, text]) => ({
    index: Number(index),
    value: (typeof text === 'string' && hexDecode(text)) || new Uint8Array(0),
  }))
  // TPMS_ATTEST: magic, type and signer stand before the nonce, which the policy judges later.
  const reader = new ByteReader(attest)
  reader.take(6)
  reader.bytes16()
  const nonce = reader.bytes16()
  const results = keys.map((publicKey) =>
    verifyQuote({ attest, signature, pcrs }, { publicKey, nonce }),
  )
  const result = results.find((one) => one.ok) ?? results[0]
  if (result === undefined) return refuse('evidence_key', 'name the attestation key of this TPM')
  if (!result.ok) return refuse('evidence_signature', `the quote is not valid (${result.fault})`)
  if (eventLog !== undefined) {
    const log = replayEventLog(eventLog)
    if (!log.ok) return refuse(log.fault, 'the event log cannot be read')
    const other = pcrs.find(
      ({ index, value }) => (log.value.get(index) ?? '0'.repeat(64)) !== hexEncode(value),
    )
    if (other !== undefined)
      return refuse('evidence_event_log', `the event log does not lead to register ${other.index}`)
  }
  // The indices count, because a program can give some registers any value.
  const measured = pcrs.map(({ index, value }) => concatBytes(Uint8Array.of(index), value))
  return genuine({
    kind: 'tpm',
    measurement: hexEncode(sha256(concatBytes(...measured))),
    nonce: hexEncode(nonce),
    claims: Object.fromEntries(pcrs.map(({ index, value }) => [`pcr${index}`, hexEncode(value)])),
    weaknesses: {},
  })
}
