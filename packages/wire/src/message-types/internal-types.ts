// The message types that the library itself uses, for example for acknowledged messages
// (spec/session-protocol.md §8) and for replacing sessions. Their numbers are fixed like those of the
// built-in types. Applications cannot send, handle or register them.

/**
 * Carries an acknowledged message, or what the receiver has to know about the sender's sequence.
 */
export const deliveryTypeName = 'delivery'
/** Reports the outcome of acknowledged messages. */
export const deliveryAckTypeName = 'delivery-ack'
/** A request which says that nothing new follows in this session. */
export const handoverTypeName = 'handover'
/** Negotiates channels and groups of datagrams (spec/session-protocol.md §12). */
export const datagramControlTypeName = 'datagram-control'
/** A request with an access token that gives its sender rights (docs/guides/access/permissions.md). */
export const accessTypeName = 'access'
/** A request with durable mail. The answer is signed receipts (docs/guides/messages/mail.md). */
export const mailTypeName = 'mail'
/** Signed receipts: the answer to a batch of mail, or a mail that returns them later. */
export const mailReceiptsTypeName = 'mail-receipts'
/** A message to all subscribers of a topic (spec/session-protocol.md §15). */
export const publicationTypeName = 'publication'
/** A request with the topics to which its sender subscribes. */
export const subscriptionsTypeName = 'subscriptions'

/**
 * The other members of the swarm that the receiver has joined with a token of the sender
 * (spec/session-protocol.md §8).
 */
export const introductionsTypeName = 'introductions'

/**
 * Types whose messages combine texts of several agents or callers. They are never compressed,
 * because the length would reveal how similar the texts are.
 */
export const joinedTypeNames: ReadonlySet<string> = new Set([
  deliveryAckTypeName,
  mailReceiptsTypeName,
  subscriptionsTypeName,
  introductionsTypeName,
  'discovery',
  'mesh-members',
  'mesh-routing',
  'mesh-links',
  'cluster-frame',
])

/** The numbers of the internal types. */
export const internalTypes: ReadonlyMap<string, number> = new Map([
  [deliveryTypeName, 6],
  [deliveryAckTypeName, 7],
  [handoverTypeName, 8],
  [datagramControlTypeName, 9],
  [accessTypeName, 10],
  [mailTypeName, 11],
  [mailReceiptsTypeName, 12],
  [introductionsTypeName, 13],
  [publicationTypeName, 14],
  [subscriptionsTypeName, 15],
])
