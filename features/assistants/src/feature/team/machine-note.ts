// What a machine says of itself to its team: whose it is, and where it listens. Others pass it on.
// The owner signs the statement in it, and the machine signs the whole. So an owner cannot claim the
// machine of another, and a machine cannot claim another owner.

import type { Random } from '@myelin/base'
import { type AgentId, agentIdOf, type EnvelopeSigner, signEnvelope } from '@myelin/identity'
import { checks, schemaType } from '@myelin/wire'
import { ownerOfMachine, type Place } from '../../credentials.ts'
import { openStatement } from '../../known-statements.ts'
import { noteAddressBytesMax, noteAddressesMax } from '../../limits.ts'

export interface MachineNote extends Place {
  readonly addresses: readonly string[]
  /** A later note replaces it. */
  readonly atMs: number
  readonly encoded: Uint8Array
}

interface NoteContent {
  /** The signed statement of the machine's owner. */
  readonly statement: Uint8Array
  readonly addresses: string[]
}

const contentType = schemaType<NoteContent>({
  name: 'machine-note',
  schema: {
    statement: checks.bytes(),
    addresses: checks.listOf(checks.text(noteAddressBytesMax), noteAddressesMax),
  },
})

/** Sockets in the file system, and what a record says of relays and limits, are of no use to others. */
const callable = /^\/(?:ip[46]|dns[46]?|libp2p|tunnel|memory)\/[\x21-\x7e]+$/

/** Those that a note can carry. The way through other machines always has room. */
export function noteAddresses(addresses: readonly string[]): string[] {
  const usable = addresses.filter((one) => callable.test(one) && one.length <= noteAddressBytesMax)
  const tunnels = usable.filter((one) => one.startsWith('/tunnel/')).slice(0, 1)
  const direct = usable.filter((one) => !one.startsWith('/tunnel/'))
  return [...direct.slice(0, noteAddressesMax - tunnels.length), ...tunnels]
}

export function signNote(
  content: NoteContent,
  parts: { readonly signer: EnvelopeSigner; readonly atMs: number; readonly random: Random },
): Promise<Uint8Array> {
  const { signer, atMs: timestampMs, random } = parts
  const head = { version: 1, id: random.fill(new Uint8Array(16)), timestampMs }
  const ends = { from: signer.publicKey, to: signer.publicKey }
  const payload = contentType.encode(content)
  return signEnvelope({ ...head, ...ends, type: contentType.name, payload }, signer)
}

/** Undefined unless both signatures hold. */
export function openNote(encoded: Uint8Array): MachineNote | undefined {
  const envelope = openStatement(encoded)
  if (!envelope.ok || envelope.value.type !== contentType.name) return undefined
  const content = contentType.decode(envelope.value.payload)
  if (!content.ok) return undefined
  const host: AgentId = agentIdOf(envelope.value.from)
  const place = ownerOfMachine(host, content.value.statement)
  if (!place.ok) return undefined
  const addresses = noteAddresses(content.value.addresses)
  const atMs = envelope.value.timestampMs
  return { host, ...place.value, addresses, atMs, encoded: Uint8Array.from(encoded) }
}
