// Who an assistant is. Two signed statements prove it: the owner of a machine states which agent
// runs there, and this agent states which assistants it has. Both are signed envelopes, so they can
// be checked by everybody who knows the key of the owner.
//
//   owner ── machine statement ──► agent ── assistant statement ──► assistant

import { equalBytes, err, ok, type Random, type Result } from '@myelin/base'
import {
  type AgentId,
  agentIdOf,
  type EnvelopeSigner,
  publicKeyOf,
  readAgentName,
  signEnvelope,
} from '@myelin/identity'
import { checks, type Envelope, schemaType } from '@myelin/wire'
import { humanName, readMachineName } from './address.ts'
import { openStatement } from './known-statements.ts'
import { nameBytesMax, projectBytesMax } from './limits.ts'
import { plainLine } from './plain-text.ts'
import { isBareName, projectName } from './project-key.ts'

/** What the owner of a machine states about it. */
export interface MachineClaim {
  /** The name of the agent on this machine. */
  readonly machine: string
  /** The name of the owner. */
  readonly owner: string
}

/** What an agent states about one of its assistants. */
export interface AssistantClaim {
  readonly name: string
  /** The program that it runs in, such as `claude`. */
  readonly client: string
  /** The key of the project in which it works. */
  readonly project?: string
}

/** Both statements as they travel with a letter. A person has no assistant statement. */
export interface Credentials {
  readonly machine: Uint8Array
  readonly assistant?: Uint8Array
}

/** The machine of an author. */
export interface Place {
  /** The agent that runs on the machine. */
  readonly host: AgentId
  /** The name of this agent. */
  readonly machine: string
  /** The key of the person who owns the machine. */
  readonly owner: AgentId
  readonly ownerName: string
}

/** The verified author of a letter. */
export interface Author extends Place {
  readonly id: AgentId
  readonly name: string
  readonly client: string
  /** The name of its project. */
  readonly project: string
  /** Tells its project from others of that name, if it is known by more than the name. */
  readonly projectKey?: string
  /** True if the owner has signed the letter, and not an assistant. */
  readonly isHuman: boolean
}

/** Why credentials do not prove an author. */
export type CredentialFault = 'credential_signature' | 'credential_content' | 'credential_subject'

const name = checks.text(nameBytesMax)
const machineType = schemaType<MachineClaim>({
  name: 'machine-statement',
  schema: { machine: name, owner: name },
})
const assistantType = schemaType<AssistantClaim>({
  name: 'assistant-statement',
  schema: { name, client: name, project: checks.optional(checks.text(projectBytesMax)) },
})

interface StatementParts {
  readonly signer: EnvelopeSigner
  readonly about: AgentId
  readonly nowMs: number
  readonly random: Random
}

/** Signs as the owner of the machine that the agent `about` runs on it. */
export function stateMachine(claim: MachineClaim, parts: StatementParts): Promise<Uint8Array> {
  return state(machineType.name, machineType.encode(claim), parts)
}

/** Signs as an agent that `about` is one of its assistants. */
export function stateAssistant(claim: AssistantClaim, parts: StatementParts): Promise<Uint8Array> {
  return state(assistantType.name, assistantType.encode(claim), parts)
}

/** Checks whose machine the agent `host` runs on. */
export function ownerOfMachine(
  host: AgentId,
  machine: Uint8Array,
): Result<Omit<Place, 'host'>, CredentialFault> {
  const place = openStatement(machine)
  if (!place.ok) return place
  if (!isAbout(place.value, machineType.name, publicKeyOf(host))) return err('credential_subject')
  const claim = machineType.decode(place.value.payload)
  if (!claim.ok) return err('credential_content')
  // Names stand outside of frames, so they must be names and nothing else.
  const machineName = readMachineName(claim.value.machine)
  const ownerName = readAgentName(claim.value.owner)
  if (machineName === undefined || ownerName === undefined) return err('credential_content')
  return ok({ machine: machineName, owner: agentIdOf(place.value.from), ownerName })
}

/** Checks who has signed something as `signer`, on the machine of the agent `host`. */
export function authorOf(
  signer: Uint8Array,
  host: AgentId,
  { machine, assistant }: Credentials,
): Result<Author, CredentialFault> {
  const place = ownerOfMachine(host, machine)
  if (!place.ok) return place
  const common = { host, ...place.value }
  const id = agentIdOf(signer)
  if (id === common.owner)
    return ok({ ...common, id, name: common.ownerName, client: '', project: '', isHuman: true })
  const stated = assistant === undefined ? undefined : openStatement(assistant)
  if (!stated?.ok) return err('credential_signature')
  const isOurs = equalBytes(stated.value.from, publicKeyOf(host))
  if (!isOurs || !isAbout(stated.value, assistantType.name, signer))
    return err('credential_subject')
  const who = assistantType.decode(stated.value.payload)
  if (!who.ok) return err('credential_content')
  const own = readAgentName(who.value.name)
  if (own === undefined || own === humanName) return err('credential_content')
  const [client, project] = [plainLine(who.value.client), projectFields(who.value.project ?? '')]
  return ok({ ...common, id, name: own, client, ...project, isHuman: false })
}

/** What an author says of the project with this key. */
export function projectFields(written: string): Pick<Author, 'project' | 'projectKey'> {
  const key = plainLine(written)
  return isBareName(key) ? { project: key } : { project: projectName(key), projectKey: key }
}

async function state(
  type: string,
  payload: Uint8Array,
  parts: StatementParts,
): Promise<Uint8Array> {
  const { signer, about, nowMs, random } = parts
  const id = random.fill(new Uint8Array(16))
  const to = publicKeyOf(about)
  const message = { version: 1, id, from: signer.publicKey, to, type, timestampMs: nowMs, payload }
  return await signEnvelope(message, signer)
}

function isAbout({ type, to }: Envelope, expected: string, subject: Uint8Array): boolean {
  return type === expected && equalBytes(to, subject)
}
