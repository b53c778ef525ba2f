// What the agent asks of a feature that is open.

import type { AgentId } from '@myelin/identity'

export interface FeatureDuties {
  /** What an operator should know. It has to come at once, so it asks no peer. */
  health?(): readonly HealthLine[] | Promise<readonly HealthLine[]>
  /**
   * Called when a peer is removed. Ends its part as far as this agent may, and returns the rest.
   * Without `mayEnd`, it changes no membership.
   */
  forgetPeer?(peer: AgentId, options: Forgetting): Promise<RemainingParts>
  /** Leaves what the feature takes part in, for good. The agent then closes it and deletes its stores. */
  end?(): unknown
  /** Called before the sessions close, and before the features that this one needs. */
  close?(): unknown
}

export interface Forgetting {
  readonly mayEnd: boolean
  /** The name that the peer had here, unless a trusted agent has it too. Keys for callers go by such names. */
  readonly name?: string | undefined
}

/** No feature that opens can leave these out. */
export type AllDuties = FeatureDuties &
  Required<Pick<FeatureDuties, 'health' | 'forgetPeer' | 'end'>>

export interface HealthLine {
  /** What was looked at, as a label for metrics, such as `quorum`. It holds no name or id. */
  readonly check?: string
  /** `fault` means that the feature does not work like this, and `warning` that it may stop. */
  readonly state: 'ok' | 'warning' | 'fault'
  readonly says: string
  /** A command to type, or what to change. It must do no harm, also if the trouble has another cause. */
  readonly mend?: string
  /** Numbers for monitors, by names such as `lag_entries`. */
  readonly figures?: Readonly<Record<string, number>>
}

export interface FeatureHealth extends HealthLine {
  /** The name of the feature. */
  readonly about: string
}

export interface HealthReport {
  /** That of the worst line. */
  readonly state: FeatureHealth['state']
  /** What the agent says of itself, and then what its features say. */
  readonly lines: readonly FeatureHealth[]
}

/** Something in which a removed agent still takes part, because other members pass on what it signs. */
export interface RemainingPart {
  /** A noun, such as `group`. */
  readonly kind: string
  readonly id?: string
  readonly name?: string
  /** The command that ends it. Missing if nothing can. */
  readonly command?: string
  /** What else it takes for the command to work, or why there is none. */
  readonly note?: string
  /** The founder or admin that has to run the command. Missing if this agent can. */
  readonly at?: AgentId
}

export interface RemainingParts {
  /** What this call has ended. Only `kind`, `id`, `name` and `note` apply. */
  readonly ended?: readonly RemainingPart[]
  readonly remaining: readonly RemainingPart[]
  /** What could not be read, so that the agent may still be in it. */
  readonly unchecked: readonly { readonly kind: string; readonly reason: string }[]
}
