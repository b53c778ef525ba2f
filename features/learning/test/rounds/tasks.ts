// Each task of the engine behind one interface, as small as it can be and still learn.

import type { Store } from '@myelin/base'
import { memoryStore } from '@myelin/base/system'
import type { AgentId } from '@myelin/identity'
import * as learning from '@myelin/learning'
import {
  type JoinSessionOptions,
  joinSession,
  type RunSessionOptions,
  runSession,
} from '@myelin/learning/devices'
import type { Party } from './cast.ts'

export const rounds = 3

interface Role {
  readonly coordinator: AgentId
  readonly place: number
  readonly isLiar: boolean
}

interface Run {
  readonly store: Store
  /** Called when a round is announced. */
  readonly onRound: (round: number) => void
}

export interface Training {
  readonly workers: number
  /** Whether the step that a lost worker interrupts costs the budget of the last round. */
  readonly endsEarly?: boolean
  work(party: Party, role: Role): Promise<unknown>
  /** Resolves to the quality of the model. It is about 1 at best, and below a half if nothing was learned. */
  coordinate(party: Party, run: Run): Promise<number>
}

export function digits(more: Partial<learning.SwarmPlan>): Training {
  const { shape, rates } = learning.defaultPrivacy
  const size = { workers: 5, rounds, examples: 600, testExamples: 100, batchSize: 60, shape }
  const plan = { ...learning.defaultPlan, ...rates, ...size, ...more }
  return {
    workers: plan.workers + (plan.hasSecondServer ? 1 : 0),
    work({ agent, logger, signer, ports }, { coordinator, place, isLiar }) {
      const parts = { ...ports, agent, logger, coordinator }
      if (place === plan.workers) return learning.runSecondServer({ ...parts, signer })
      return learning.runSwarmWorker({
        ...parts,
        privacy: { signer, isRequired: plan.isPrivate === true },
        tamper: (update) =>
          isLiar
            ? { ...update, weights: update.weights.map((weight) => -3 * Math.sign(weight)) }
            : update,
      })
    },
    async coordinate({ agent, logger, signer, ports }, { store, onRound }) {
      const parts = { ...ports, agent, logger, signer, store, plan }
      const { accuracy } = await learning.runSwarmCoordinator({
        ...parts,
        test: learning.testDigits(plan),
        onEvent: (event) => event.kind === 'round-finished' && onRound(event.round),
      })
      return accuracy
    },
  }
}

export function ownModel(more: Partial<learning.ModelPlan>): Training {
  const plan = { workers: 5, rounds, ...more }
  return {
    workers: plan.workers,
    work: ({ agent, logger, signer, ports }, { coordinator, isLiar }) =>
      learning.runModelWorker({
        ...ports,
        agent,
        logger,
        signer,
        coordinator,
        isPrivate: plan.isPrivate === true,
        train: ({ model }) => {
          const { weights, examples } = step(model.weights, isLiar)
          return { model: { ...model, weights }, examples }
        },
      }),
    async coordinate({ agent, logger, ports }, { store, onRound }) {
      const { model } = await learning.runModelCoordinator({
        ...ports,
        agent,
        logger,
        store,
        plan,
        model: { shapes: new Map([['w', [1]]]), weights: new Float32Array(1) },
        onEvent: newRounds(onRound),
      })
      return closeness(model.weights)
    },
  }
}

export function devices(
  config: NonNullable<RunSessionOptions['config']>,
  hiding: Pick<JoinSessionOptions, 'clip' | 'epsilon' | 'noise'> = {},
): Training {
  const sessionId = 'test'
  return {
    workers: 7,
    work: ({ agent, ports }, { coordinator, isLiar }) =>
      joinSession(agent, {
        ...ports,
        ...hiding,
        ...(hiding.epsilon !== undefined && { store: memoryStore() }),
        sessionId,
        coordinator,
        train: (weights) => step(weights, isLiar),
      }),
    async coordinate({ agent, ports }, { store, onRound }) {
      const { weights } = await runSession(agent, {
        ...ports,
        sessionId,
        store,
        config,
        weights: new Float32Array(1),
        maxRounds: rounds,
        roundTimeoutSec: 60,
        targetParticipants: 7,
        minParticipants: 5,
        onEvent: (event) => event.kind === 'round' && onRound(event.round),
      })
      return closeness(weights)
    },
  }
}

/** Leaves out the stored results, which a coordinator tells again before its first round. */
export function newRounds(onRound: Run['onRound']): (event: learning.ModelEvent) => void {
  let hasStarted = false
  return (event) => {
    hasStarted ||= event.kind === 'round-started'
    if (hasStarted && event.kind === 'model-measured') onRound(event.round)
  }
}

function step(weights: Float32Array, isLiar: boolean): learning.WeightUpdate {
  return { weights: weights.map((one) => (isLiar ? -1e6 : one + 1)), examples: isLiar ? 1e5 : 5 }
}

/** Each round adds 1, so a round too many or too few gives 0. */
function closeness([weight = 0]: Float32Array): number {
  return 1 - Math.abs(weight - rounds)
}
