// The methods behind the commands of shares. They start programs and read files, so no program at the door
// may call them. Pure.

import { about, custom, oneOf, optional, type RecordOf, record } from '@myelin/base/check'
import type { Confinement } from '@myelin/command/surroundings'
import { type MethodDeclarations, type MethodsOf, objectOf, option } from '@myelin/feature/methods'
import type { AgentId } from '@myelin/identity'
import type { Progress, Sent } from '../files/send-files.ts'
import type { Skipped, Source } from '../files/source-files.ts'
import type { Link } from '../link.ts'
import type { ShareEvent } from '../service.ts'
import type { StageEvent } from '../stage/stage-run.ts'
import type { Usage } from '../stage/token-usage.ts'
import type { Offer } from './offers.ts'
import { changeable, name, planSchemas, text, texts } from './plan-schemas.ts'
import type { StoredShare } from './stored/stored-report.ts'

export type SendEvent =
  | { readonly event: 'resolved'; readonly peer: AgentId }
  | Progress
  | (Sent & Partial<Pick<Source, 'excluded'>>)
  | ({ readonly event: 'skipped' } & Skipped)

export interface Stored {
  readonly event: 'stored'
  readonly share: string
  readonly peers: readonly AgentId[]
  readonly isReplaced: boolean
  /** False unless the agent runs as a daemon. */
  readonly isRunning: boolean
  readonly warnings: readonly string[]
}

export type OwnerEvent =
  | {
      readonly event: 'sharing'
      readonly peers: readonly AgentId[]
      readonly warnings: readonly string[]
    }
  | (ShareEvent & { readonly peer: AgentId; readonly name: string })
  | Stored

export type ForwardEvent =
  | {
      readonly event: 'listening'
      readonly peer: AgentId
      readonly port: number
      readonly warnings?: readonly string[]
    }
  | { readonly event: 'failed'; readonly text: string }
  | Stored

export type StageCallEvent =
  | {
      readonly event: 'starting'
      readonly peers: readonly AgentId[]
      readonly warnings: readonly string[]
    }
  | StageEvent
  | Stored

export interface UsageReport extends Omit<Usage, 'agents'> {
  /** The users who have a key. */
  readonly keys: readonly string[]
  readonly agents: readonly (Usage['agents'][number] & { readonly name: string })[]
}

const confinement = custom<Confinement>(
  'texts and numbers by name',
  (value) =>
    Object(value) === value &&
    Object.values(Object(value)).every((one) => ['string', 'number'].includes(typeof one)),
)
const asking = {
  store: option,
  confinement: about(
    "That of the owner's command, as far as it concerns this share.",
    optional(confinement),
  ),
}
const change = {
  share: text,
  ...changeable,
  addedPeers: texts,
  droppedPeers: texts,
  addedRoles: texts,
  droppedRoles: texts,
  isPaused: option,
}
const yields = objectOf<OwnerEvent>()

export const shareMethods = {
  'share-command': {
    describes: 'Shares an MCP server that is started by a command.',
    params: { ...planSchemas['share-command'], ...asking },
    yields,
  },
  'share-url': {
    describes: 'Shares an MCP server at a URL.',
    params: { ...planSchemas['share-url'], ...asking },
    yields,
  },
  'share-port': {
    describes: 'Shares a TCP port.',
    params: { ...planSchemas['share-port'], ...asking },
    yields,
  },
  'share-folder': {
    describes: 'Lets peers send files into a folder.',
    params: { ...planSchemas['share-folder'], ...asking },
    yields,
  },
  'share-stage': {
    describes:
      'Serves layers of a language model, its chat API or both, in a Python process that the agent starts.',
    params: {
      ...planSchemas['share-stage'],
      ...asking,
      ownCommand: about(
        'The words that start `myelin`. With them, a stage is tried in an agent in memory before it is stored.',
        optional(texts),
      ),
    },
    yields: objectOf<StageCallEvent>(),
  },
  'share-chat-key': {
    describes: 'Creates or revokes the key of a user of the chat API.',
    params: { user: text, revoke: option },
    result: record({ key: optional(text) }),
  },
  'share-usage': {
    describes: 'Says who has used how many tokens of language models.',
    params: {},
    result: objectOf<UsageReport>(),
  },
  'share-forward': {
    describes: 'Forwards a local port to the share of a peer.',
    params: { ...planSchemas['share-forward'], ...asking },
    yields: objectOf<ForwardEvent>(),
  },
  'share-list': {
    describes: 'Lists the stored shares.',
    params: { share: optional(text) },
    result: objectOf<{ readonly shares: readonly StoredShare[] }>(),
  },
  'share-change': {
    describes: 'Changes a stored share.',
    params: change,
    result: objectOf<StoredShare>(),
  },
  'share-remove': {
    describes: 'Deletes a stored share.',
    params: { share: text },
    result: record({ share: text }),
  },
  'share-connect': {
    describes:
      "Connects to the MCP server of a peer. After the answer, the connection carries MCP. A caller in the agent's process gets `link` instead.",
    params: { peer: text, name },
    result: objectOf<{ readonly peer: AgentId; readonly link?: Link }>(),
  },
  'share-send': {
    describes: 'Sends files to the folder of a peer.',
    params: {
      peer: text,
      name,
      path: text,
      links: optional(oneOf('keep', 'follow', 'skip')),
      exclude: optional(texts),
      allowsSecrets: option,
    },
    yields: objectOf<SendEvent>(),
  },
  'share-offers': {
    describes: 'Lists what a peer shares with this agent.',
    params: { peer: text },
    result: objectOf<{ readonly peer: AgentId; readonly offers: readonly Offer[] }>(),
  },
} as const satisfies MethodDeclarations

export type ShareMethods = MethodsOf<typeof shareMethods>
export type Asking = RecordOf<typeof asking>
export type Change = RecordOf<typeof change>
