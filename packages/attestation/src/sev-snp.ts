// Reports of AMD SEV-SNP (SEV Secure Nested Paging Firmware ABI, ATTESTATION_REPORT).

import { hexEncode, latin1Decode } from '@myelin/base'
import { type Certificate, DerReader, decodeCertificate, derTags } from '@myelin/identity/x509'
import {
  type Evidence,
  type EvidencePolicy,
  type EvidenceVerdict,
  forged,
  genuine,
  malformed,
  refuse,
} from './evidence.ts'
import { isSigned } from './signatures.ts'
import { verifyChain } from './vendor-chain.ts'

const reportBytes = 0x4a0
const signedBytes = 0x2a0
const chipOid = '1.3.6.1.4.1.3704.1.4'
const providerOid = '1.3.6.1.4.1.3704.1.5'
/** By SIGNING_KEY. A VLEK belongs to a cloud provider instead of one chip. */
const signers = [
  { oid: chipOid, name: 'the VCEK of its chip' },
  { oid: providerOid, name: 'the VLEK of its cloud provider' },
]
const tcbArc = '1.3.6.1.4.1.3704.1.3'
/** For each byte of the TCB, the last number of its extension in the VCEK. */
const tcbOrders = { milan: [1, 2, 4, 5, 6, 7, 3, 8], turin: [9, 1, 2, 3, 5, 6, 7, 8] }

export function readSevSnp(
  { report, certificates = [] }: Evidence,
  policy: EvidencePolicy,
): EvidenceVerdict {
  if (report.length !== reportBytes) return malformed
  const bytes = Buffer.from(report)
  const hex = (at: number, length: number) => bytes.toString('hex', at, at + length)
  const signer = signers[(bytes.readUInt32LE(0x48) >> 2) & 7]
  if (bytes.readUInt32LE(0x34) !== 1 || signer === undefined)
    return refuse(
      'evidence_algorithm',
      'only reports that a VCEK or VLEK has signed with P-384 are supported',
    )
  const leaf = certificates.find((one) => {
    const decoded = decodeCertificate(one)
    return decoded.ok && decoded.value.extensions.has(signer.oid)
  })
  if (leaf === undefined) return refuse('evidence_incomplete', `${signer.name} is missing`)
  const chain = verifyChain([leaf, ...certificates.filter((one) => one !== leaf)], 'amd', policy)
  if (!chain.ok) return chain
  // r and s have 72 bytes each, least significant first.
  const number = (at: number) => Buffer.from(bytes.subarray(at, at + 48)).reverse()
  const signature = Buffer.concat([number(signedBytes), number(signedBytes + 72)])
  const padding = hex(signedBytes + 48, 24) + hex(signedBytes + 120, reportBytes)
  const signed = { hash: 'sha384', data: bytes.subarray(0, signedBytes), signature }
  if (/[^0]/.test(padding) || !isSigned(signed, chain.leaf.publicKey)) return forged
  const chip = hexEncode(chain.leaf.extensions.get(chipOid)?.value ?? new Uint8Array(0))
  const tcb = hex(0x180, 8)
  const provider = chain.leaf.extensions.get(providerOid)?.value
  // A host may mask the id of the chip with zeros. Only Turin has a level of the FMC.
  const isSameChip =
    signer.oid === providerOid || [chip, ''].some((id) => id.padEnd(128, '0') === hex(0x1a0, 64))
  const isTurin = chip.length === 16 || chain.leaf.extensions.has(`${tcbArc}.9`)
  if (!isSameChip || tcbOf(chain.leaf, isTurin) !== tcb)
    return refuse('evidence_chain', 'its key belongs to another chip or firmware level')
  const [rules, vmpl] = [bytes.readUInt32LE(8), bytes.readUInt32LE(0x30)]
  if (vmpl > 3) return refuse('evidence_vmpl', 'the host has asked for it, not the guest')
  return genuine({
    kind: 'sev-snp',
    measurement: hex(0x90, 48),
    nonce: hex(0x50, 64),
    claims: {
      version: String(bytes.readUInt32LE(0)),
      tcb,
      chip,
      hostData: hex(0xc0, 32),
      ...(provider && {
        provider: latin1Decode(new DerReader(provider).contents(derTags.ia5String)),
      }),
    },
    weaknesses: {
      ...((rules & (1 << 19)) !== 0 && { debug: 'the host may debug the guest' }),
      ...((rules & (1 << 18)) !== 0 && { migration: 'a migration agent may read the guest' }),
      ...(vmpl > 0 && { vmpl: `it comes from privilege level ${vmpl}, not 0` }),
    },
  })
}

function tcbOf({ extensions }: Certificate, isTurin: boolean): string {
  const levels = tcbOrders[isTurin ? 'turin' : 'milan'].map((last) => {
    const value = extensions.get(`${tcbArc}.${last}`)?.value
    return value === undefined ? 0 : new DerReader(value).smallInteger()
  })
  return hexEncode(Uint8Array.from(levels))
}
