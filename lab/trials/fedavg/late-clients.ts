// A federated session whose clients need different times. In each round, a client that is busy finishes by chance, and
// a slow one less often than a fast one.

import {
  evaluate,
  FederatedSession,
  firstNetwork,
  loadShard,
  networkFromWeights,
  planRound,
  type RoundUpdate,
  SeededRandom,
  type SwarmPlan,
} from '@myelin/learning'
import { type FederatedRun, trained } from './rounds.ts'

/** How many clients train at once, and how many updates end a round. */
const busyClients = 20
const updatesPerRound = 10
const fit = { battery: 1, isCharging: true, memoryBytes: 1, bandwidth: 1 }
const limits = { batteryMin: 0, memoryBytesMin: 0, transferSecMax: Number.MAX_VALUE }

/** Yields the accuracy after each round of a session with `fedbuff`. */
export async function* lateClients(
  plan: SwarmPlan,
  { data, test }: Pick<FederatedRun, 'data' | 'test'>,
): AsyncGenerator<number> {
  const session = new FederatedSession(
    {
      sessionId: 'late-clients',
      config: { strategy: 'fedbuff', limits },
      targetParticipants: busyClients,
      minParticipants: updatesPerRound,
      maxRounds: plan.rounds,
      roundTimeoutSec: 1,
      convergenceThreshold: 0,
    },
    firstNetwork(plan).weights,
  )
  const random = new SeededRandom(plan.seed + 2)
  const clients = Array.from({ length: plan.workers }, (_, at) => ({ id: String(at), device: fit }))
  const updates = new Map<string, RoundUpdate>()
  while (session.session.status === 'waiting') {
    const order = Uint32Array.from(clients, (_, at) => at)
    random.shuffle(order)
    const round = session.begin(
      Array.from(order.subarray(0, plan.workers / 2), (at) => clients[at]!),
      0,
    )
    if (round === undefined) return
    const { round: number, weights } = round.options
    for (const id of round.invited) {
      const task = planRound(plan, number - 1)[Number(id)]!
      updates.set(id, { ...trained(task, weights, loadShard(task, data)), round: number })
    }
    while (!round.isOver(0))
      for (const id of round.missing) {
        const isSlow = Number(id) % 4 === 0
        if (!round.isOver(0) && random.unit() < (isSlow ? 0.05 : 0.5))
          round.take(id, updates.get(id)!, 0)
      }
    session.end()
    yield evaluate(networkFromWeights(plan.shape, session.weights, plan.model), test).accuracy
  }
}
