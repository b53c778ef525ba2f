// Tasks that take hours outlive their connections and their coordinator.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import type { ModelPlan, ModelTask } from '@myelin/learning'
import { hourMs, minuteMs, modelOfShapes, plus, VirtualTraining } from './virtual-training.ts'

const slow = { tags: ['slow'], timeout: 600_000 }
/** It is too large for the body of a task. */
const model = modelOfShapes({ w: [20_000] }, () => 0)

/** Sites that need so long to train, and a tenth of that to evaluate. Site n adds n to each weight. */
async function begin(t: TestContext, plan: Omit<ModelPlan, 'workers'>, timesMs: readonly number[]) {
  const net = new VirtualTraining(t)
  await net.coordinate({ model, plan: { ...plan, workers: timesMs.length } })
  const [tasks, ends]: [string[], Promise<string>[]] = [[], []]
  for (const [site, timeMs] of timesMs.entries()) {
    const spend = (kind: string, { round, parameters }: ModelTask, ms: number) => {
      tasks.push(`${kind} ${round} at ${site} as ${parameters.shardIndex}`)
      return net.pause(ms)
    }
    const { ended } = await net.work({
      train: async (task) => {
        await spend('train', task, timeMs)
        return { model: plus(task.model, site), examples: 1 }
      },
      evaluate: async (task) => {
        await spend('evaluate', task, Math.min(timeMs / 10, 12 * minuteMs))
        return { metrics: { first: task.model.weights[0]! }, examples: 1 }
      },
    })
    ends.push(ended)
  }
  const trainings = () => tasks.filter((task) => task.startsWith('train')).length
  return { net, tasks, ends, trainings }
}

test(
  'three days of two-hour rounds, with resets and restarts, train no task twice',
  slow,
  async (t) => {
    const rounds = 36
    const { net, tasks, ends } = await begin(t, { rounds }, [2 * hourMs, 80 * minuteMs, 2 * hourMs])
    const outage = async (ms: number) => {
      net.unreachable.add('192.0.2.1')
      net.forgetConnections()
      await net.pause(ms)
      net.unreachable.clear()
    }
    const troubles = [
      () => net.restart(30_000),
      () => net.resetConnections(),
      () => outage(20 * minuteMs),
      () => net.restart(10 * minuteMs),
      () => net.forgetConnections(),
    ]
    // The second site is done after 80 minutes, and all evaluate after 120.
    const momentsMs = [90, 5, 119.9, 125, 60, 79.9, 130].map((minutes) => minutes * minuteMs)
    const { rounds: results, model: last } = await net.finish(4 * 24 * hourMs, async () => {
      for (let round = 0; round < rounds; round += 1) {
        while (!tasks.some((task) => task.startsWith(`train ${round + 1} `))) await net.pause(1_000)
        await net.pause(momentsMs[round % momentsMs.length]!)
        await troubles[round % troubles.length]!()
      }
    })
    assert.deepEqual(
      results.filter(({ missing }) => missing !== undefined),
      [],
    )
    assert.deepEqual([last.weights[0], results.at(-1)?.metrics.first], [rounds, rounds])
    assert.deepEqual([tasks.length, new Set(tasks).size], [3 * (2 * rounds + 1), tasks.length])
    assert.ok(net.clock.monotonicMs() - net.startedMs > 72 * hourMs)
    assert.deepEqual(await net.run(Promise.all(ends)), ['ended', 'ended', 'ended'])
  },
)

test('a masked result outlives a reset and a restart of the coordinator', slow, async (t) => {
  const times = [10 * minuteMs, 40 * minuteMs, 40 * minuteMs]
  const { net, trainings } = await begin(t, { rounds: 1, isPrivate: true }, times)
  const { rounds, model: last } = await net.finish(2 * hourMs, async () => {
    await net.next('round-started')
    await net.pause(15 * minuteMs)
    net.resetConnections()
    await net.pause(5 * minuteMs)
    await net.restart(minuteMs)
    // One more comes while the masked vectors are under way.
    net.shape = { tripMs: 50, kbit: 256 }
    await net.next('transfer')
    net.resetConnections()
  })
  assert.deepEqual([rounds[1]?.updates, last.weights[0], trainings()], [3, 1, 3])
})

test('a noisy update that is lost on its way costs no second one', slow, async (t) => {
  const privacy = { epsilon: 8, clip: 1, noise: 1 }
  const { net, trainings } = await begin(t, { rounds: 1, privacy }, [minuteMs])
  net.shape = { tripMs: 50, kbit: 64 }
  const { rounds } = await net.finish(hourMs, async () => {
    await net.until(() =>
      net.events.some((one) => one.kind === 'transfer' && one.direction === 'up'),
    )
    net.resetConnections()
  })
  assert.deepEqual([rounds[1]?.updates, trainings()], [1, 1])
})

test('in a first round, a site is late only beside the others', slow, async (t) => {
  const { net } = await begin(t, { rounds: 1 }, [31 * minuteMs, 90 * minuteMs, 20 * hourMs])
  const { rounds } = await net.finish(10 * hourMs)
  assert.equal(rounds[1]?.updates, 2)
  // That is four times 90 minutes, with the time of the transfers.
  assert.match(Object.values(rounds[1]?.missing?.reasons ?? {}).join(), /^has not .* 2160\d s$/)
})

test('a deadline ends a round, and a site that is still busy hears of the end', async (t) => {
  const plan = { rounds: 1, deadlineMs: 20_000, quorum: 2 }
  const { net, ends } = await begin(t, plan, [1_000, 15_000, 40_000])
  const { rounds, model: last } = await net.finish(minuteMs)
  assert.deepEqual([rounds[1]?.updates, last.weights[0]], [2, 0.5])
  await net.run(net.chief.close())
  assert.deepEqual(await net.run(Promise.all(ends), minuteMs), ['ended', 'ended', 'ended'])
})

test('a round without its quorum does not count', async (t) => {
  const { net } = await begin(t, { rounds: 1, deadlineMs: 10_000, quorum: 2 }, [1_000, 30_000])
  await assert.rejects(net.finish(minuteMs), {
    code: 'LEARNING_SWARM_FAILED',
    message: /round 1 has only 1 of the 2 updates of its quorum: .* within 10 s/,
  })
})

test('a worker gives up when the coordinator stays away after its task', async (t) => {
  const net = new VirtualTraining(t)
  await net.coordinate({ model, plan: { workers: 1, rounds: 1 } })
  let trainedMs = Number.NaN
  const { ended } = await net.work({
    patienceMs: 20_000,
    train: async (task) => {
      await net.chief.close({ drainMs: 0 })
      await net.pause(40_000)
      trainedMs = net.clock.monotonicMs()
      return { model: task.model, examples: 1 }
    },
  })
  assert.match(await net.run(ended), /away for 20 s/)
  assert.ok(net.clock.monotonicMs() - trainedMs >= 20_000)
})

test('a worker that comes and goes does not hold a masked sum', slow, async (t) => {
  const { net } = await begin(t, { rounds: 1, isPrivate: true }, [3_000, 3_000, 3_000, 3_000])
  const liar = net.sites[3]!
  const request = liar.request.bind(liar)
  const stalling = (async (
    to: string,
    type: string,
    question: { action?: string },
    how: object,
  ) => {
    if (question.action !== 'answer') return await request(to, type, question, how)
    await net.pause(30_000)
    await liar.disconnect(net.chief.id)
    return { type, payload: { action: 'accepted' } }
  }) as typeof request
  Object.assign(liar, { request: stalling })
  assert.equal((await net.finish(10 * minuteMs)).rounds[1]?.updates, 3)
})

test('a worker cannot buy time by saying that it has worked long', slow, async (t) => {
  const net = new VirtualTraining(t)
  await net.coordinate({ model, plan: { workers: 2, rounds: 2 } })
  await net.work({ train: (task) => ({ model: task.model, examples: 1 }) })
  await net.work({
    train: async (task) => {
      const claim = { state: 'busy', metrics: { seconds: 1e6 } } as const
      for (const taskId of ['round-1-train-1', 'round-1-train-2'])
        await net.sites[1]!.send(net.chief.id, 'status-update', { ...claim, taskId })
      if (task.round === 2) await net.pause(hourMs)
      return { model: task.model, examples: 1 }
    },
  })
  assert.equal((await net.finish(5 * minuteMs)).rounds[2]?.updates, 1)
})

test('a coordinator that has started again hears of a task that fails', slow, async (t) => {
  const net = new VirtualTraining(t)
  await net.coordinate({ model, plan: { workers: 1, rounds: 1 } })
  await net.work({ train: () => net.pause(3 * minuteMs).then(() => Promise.reject(new Error())) })
  const restart = () => net.pause(minuteMs).then(() => net.restart(10_000))
  await assert.rejects(net.finish(4 * minuteMs, restart), /a worker has failed/)
})
