// The control protocol for assistants. A program joins once, and its assistant stays until the
// connection ends. The calls themselves are those of `Assistant` and `MachineOwner`.

import { about, anyObject, count, flag, listOf, optional, text } from '@myelin/base/check'
import { type MethodDeclarations, type MethodsOf, objectOf, option } from '@myelin/feature/methods'
import type { AgentId } from '@myelin/identity'
import type { LetterLine } from '../../assistant.ts'
import type { Lease } from '../../leases.ts'
import { pathBytesMax } from '../../limits.ts'

const processes = about(
  'The ancestors of the caller, the nearest first.',
  optional(listOf(count, 32)),
)
/** Paths of one commit. */
const pathsMax = 10_000

const newcomer = {
  name: optional(text(64)),
  client: text(64),
  /** A name for its project, instead of the repository around the folder. */
  project: optional(text(200)),
  /** The absolute path of the folder in which it works. */
  folder: optional(text(pathBytesMax)),
  /** The process that joins. If it joins again, it gets the same name. */
  session: optional(count),
  /** The process of the client, by which its hooks find this assistant. */
  process: optional(count),
  /** A guest is forgotten when it leaves. */
  isGuest: option,
}

export const assistantMethods = {
  'assistant-join': {
    describes:
      'Adds an assistant until the connection ends. Without `name`, it is called after its client and project.',
    params: newcomer,
    result: objectOf<{ readonly desk: string; readonly id: AgentId; readonly address: string }>(),
  },
  'assistant-mcp': {
    describes:
      'Adds an assistant, and then speaks MCP on this connection: one JSON-RPC message per line.',
    params: {
      ...newcomer,
      version: text(64),
      hasChannel: about('The client takes events of this server into its session.', option),
    },
    result: objectOf<{ readonly id: AgentId; readonly address: string }>(),
  },
  'assistant-call': {
    describes:
      'Makes a call of an assistant. If the parameters name none, it is a call of the owner.',
    params: { desk: optional(text(64)), call: text(64), given: anyObject },
    result: objectOf<{ readonly value: unknown }>(),
  },
  'assistant-leases': {
    describes: 'Returns the leases of others on some paths. A commit hook asks this.',
    params: {
      processes,
      folder: optional(text(pathBytesMax)),
      project: optional(text(200)),
      paths: listOf(text(pathBytesMax), pathsMax),
      /** Files from the top of the project, whose names are taken as they are. */
      files: optional(listOf(text(pathBytesMax), pathsMax)),
    },
    result: objectOf<{ readonly leases: readonly Lease[]; readonly note?: string }>(),
  },
  'assistant-news': {
    describes: 'Gives the hook of a client the letters that have not been announced before.',
    params: {
      processes,
      client: text(64),
      project: optional(text(200)),
      /** A person has given the assistant an order. */
      isPrompted: option,
      /** Waits this long for letters, instead of an earlier hook of the session that still waits. */
      waitMs: optional(count),
      /** The process of a hook that will call `assistant-announced`. If it ends before, the letters are announced again. */
      hook: optional(count),
    },
    result: objectOf<{
      /** Undefined if the session has no assistant. */
      readonly address?: string
      readonly letters: readonly LetterLine[]
      readonly unread: number
      /** Set if a later hook of the session waits instead. */
      readonly isReplaced?: true
    }>(),
  },
  'assistant-announced': {
    describes: 'Says whether the client of a hook has taken the notice of its letters.',
    params: { hook: count, isDelivered: flag },
  },
} as const satisfies MethodDeclarations

export type AssistantMethods = MethodsOf<typeof assistantMethods>
