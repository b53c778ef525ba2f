// What a member knows about one sequence number. Of each other member it keeps the vote of the latest view
// only, so votes for later views need no log of their own.

import type { NodeId } from '../raft/membership.ts'
import type { Batch, Certificate, Digest, Vote } from './messages.ts'

export interface Place {
  readonly view: number
  readonly digest: Digest
}

export class Slot {
  readonly sequence: number
  /** What the primary has proposed in the latest view. */
  proposal: Place | undefined
  /** The own vote. There is one for each view at most. */
  voted: Vote | undefined
  /** Of the latest view in which the batch was prepared. */
  prepared: Certificate | undefined
  /** The batch that takes effect. */
  decided: Digest | undefined
  /** Whether the disk had that at the start. */
  wasDecided = false
  readonly batches = new Map<Digest, Batch>()
  readonly votes = new Map<NodeId, Vote>()
  readonly commits = new Map<NodeId, Place>()
  /** Members that have executed a batch, and say so to one that lags behind. */
  readonly executions = new Map<NodeId, Digest>()

  constructor(sequence: number) {
    this.sequence = sequence
  }

  /** A member says that it has executed another batch than the prepared one. A later view did that, or it lies. */
  get isDisputed(): boolean {
    const { decided, executions, prepared } = this
    return decided === undefined && [...executions.values()].some((one) => one !== prepared?.digest)
  }

  /** Votes of a quorum for the proposal. */
  certificate(quorum: number): Certificate | undefined {
    const { proposal, sequence } = this
    if (proposal === undefined) return undefined
    const { view, digest } = proposal
    const votes = [...this.votes.values()].filter(
      (vote) => vote.view === view && vote.digest === digest,
    )
    if (votes.length < quorum) return undefined
    const signatures = votes.slice(0, quorum).map(({ node, signature }) => ({ node, signature }))
    return { kind: 'prepare', view, sequence, digest, signatures }
  }

  /** The batch to which a quorum is committed, or that an honest member has executed. */
  decision({ quorum, honest }: { readonly quorum: number; readonly honest: number }) {
    const commits = [...this.commits.values()].map(({ view, digest }) => `${digest}/${view}`)
    const committed = mostOf(commits, quorum)?.split('/')[0]
    return committed ?? mostOf([...this.executions.values()], honest)
  }

  /** Drops the batches that nothing refers to. */
  prune(): void {
    const used = [this.proposal?.digest, this.prepared?.digest, this.decided]
    for (const digest of this.batches.keys())
      if (!used.includes(digest)) this.batches.delete(digest)
  }
}

/** What is there at least `count` times. */
function mostOf(items: readonly string[], count: number): string | undefined {
  if (items.length < count) return undefined
  return items.find((item) => items.filter((other) => other === item).length >= count)
}
