// Sends mail as bundles to agents that neither a session nor a relay reaches. The mail is encrypted
// for the recipient, signed by the sender and passed to any node that comes by. It stays in the
// outbox until the recipient's receipt has arrived by any path. The recipient's mailbox recognises
// repeated mail, so the mail is there once, however often the bundle comes.

import type { Clock, Random } from '@myelin/base'
import type { Fabric } from '@myelin/fabric'
import { type AgentId, inspectSealedMail } from '@myelin/identity'
import type { RouteCost } from '@myelin/mail'
import {
  type MailKeeper,
  mailTtlMsMax,
  type SealedPathParts,
  sealedPath,
  tooLargeForPath,
} from '@myelin/mail'
import type { Endpoint } from '../bundle/endpoint.ts'
import type { BundleNode } from '../node/bundle-node.ts'
import { nodeOfAgent } from './contacts/session-contacts.ts'

/** An upper bound for the blocks around the payload of a mail's bundle. */
const bundleHeadBytes = 512

export interface MailBundlesParts {
  readonly agent: Pick<Fabric, 'mailbox'>
  readonly node: BundleNode
  readonly signer: SealedPathParts['signer']
  readonly recordOf: SealedPathParts['recordOf']
  readonly refusalOf?: SealedPathParts['refusalOf']
  /** The cost of a bundle for an agent that the radios reach now. */
  readonly cost?: (agent: AgentId, bytes: number) => RouteCost | undefined
  readonly clock: Clock
  readonly random: Random
  /**
   * Accepts encrypted mail into the mailbox. Returns the fault if it does not. Rejects if the
   * mailbox cannot accept anything at the moment.
   */
  readonly take: (sealed: Uint8Array) => Promise<string | undefined>
}

/** Adds the path `bundle` to the mailbox and accepts the mail that arrives on it, until disposed. */
export function mailByBundles(parts: MailBundlesParts): Disposable {
  const { agent, node, signer, recordOf, refusalOf, clock, random, take, cost } = parts
  const keeper: MailKeeper = {
    name: 'the bundle network',
    async keep(to, { sealed }) {
      if (sealed.length + bundleHeadBytes > node.bundleBytesMax)
        throw tooLargeForPath(
          `it has ${sealed.length} bytes when encrypted, and a bundle at most ${node.bundleBytesMax} (half of dtn.bytesMax)`,
        )
      const head = inspectSealedMail(sealed, clock.wallMs())
      if (!head.ok) throw new Error(`the mail is sealed wrongly: ${head.fault}`)
      // Each bundle has a lifetime. Mail that outlives it is still in the outbox, and leaves in another.
      const lifetimeMs = Math.min(Math.ceil(head.value.expiresMs - clock.wallMs()), mailTtlMsMax)
      const [source, destination] = [mailEndpoint(node.node), mailEndpoint(nodeOfAgent(to))]
      await node.send({ source, destination, payload: sealed, lifetimeMs })
      return undefined
    },
  }
  const path = agent.mailbox.addPath({
    ...(cost && { cost }),
    payloadBytesMax: node.bundleBytesMax,
    caveat: () =>
      node.neighbours.length > 0 ? undefined : 'bundles wait here, because there is no neighbour',
    ...sealedPath({
      name: 'bundle',
      signer,
      clock,
      random,
      keepers: { of: () => ({ open: [keeper], reason: '' }) },
      recordOf,
      refusalOf,
    }),
  })
  const served = node.serve(mailEndpoint(node.node), async ({ payload }) => {
    // Any other fault would still be there tomorrow.
    if ((await take(payload)) === 'mail_no_room') throw new Error('the mailbox has no room now')
  })
  return {
    [Symbol.dispose]: () => {
      path[Symbol.dispose]()
      served[Symbol.dispose]()
    },
  }
}

function mailEndpoint(node: Endpoint): Endpoint {
  return `${node}mail` as Endpoint
}
