// Two agents that send each other mail while the network is gone for hours and either of them loses power. A program that
// was cut off sends again under the same key what it has no receipt for. Each mail has its effect, in its order; a second
// time only where power went before the disk had the first.

import { createAgent, type NodeAgent } from '@myelin/node'
import { type SeededRandom, Simulation } from '@myelin/testkit'
import { MailDisk } from './mail-disk.ts'
import { cutOneWay, must, resultOf, roughLink, type Scenario, Watch } from './scenario.ts'

const mails = 30
const faultsMax = 8
const hourMs = 3_600_000
const patienceMs = 100 * hourMs
/** From the end of a handler until that is on the disk. */
const syncMsMax = 500
const ranks = ['critical', 'high', 'normal', 'low'] as const
const levels = ['stored', 'stored', 'delivered', 'read'] as const

interface Handled {
  readonly number: number
  readonly life: number
  endedMs: number
}

interface Side {
  readonly name: string
  readonly disk: MailDisk
  agent: NodeAgent
  life: number
  /** When each life ended. */
  readonly crashes: number[]
  /** What it has a receipt for. */
  readonly answered: Set<number>
  /** Of the other's mails. */
  readonly handled: Handled[]
}

export const mailboxScenario: Scenario = {
  name: 'mailbox',
  describes:
    'mail arrives once and in order through hours without a network and through lost power',
  seeds: 15,
  run: async (seed) => {
    const simulation = new Simulation({ seed })
    const link = roughLink(simulation)
    simulation.network.setLink('alice', 'bob', link)
    simulation.network.setLink('bob', 'alice', link)
    const watch = new Watch(simulation)
    const sides = await simulation.complete(meet(simulation, watch), patienceMs, 'the start')
    const [alice, bob] = sides
    run(simulation, alice, bob)
    run(simulation, bob, alice)
    const hours = await simulation.complete(
      injectFaults(simulation, sides, watch),
      patienceMs,
      'the faults',
    )
    const isDone = () =>
      alice.answered.size === mails && bob.answered.size === mails && !hasUnread(alice, bob)
    await simulation.complete(until(simulation, isDone), patienceMs, 'the mail')
    watch.check()
    check(simulation, alice, bob)
    check(simulation, bob, alice)
    const facts = {
      handled: alice.handled.length + bob.handled.length,
      lives: alice.life + bob.life - 2,
      hours,
      duplicates: alice.agent.mail.box.stats.duplicates + bob.agent.mail.box.stats.duplicates,
    }
    const closing = Promise.all([alice.agent.close(), bob.agent.close()])
    await simulation.complete(closing, patienceMs, 'closing')
    return resultOf(simulation, facts)
  },
}

async function meet(simulation: Simulation, watch: Watch): Promise<[Side, Side]> {
  const [alice, bob] = await Promise.all(
    ['alice', 'bob'].map((name) => {
      const disk = new MailDisk(simulation, name)
      const blank = { name, disk, life: 0, crashes: [], answered: new Set<number>(), handled: [] }
      return boot(simulation, blank as unknown as Side, watch)
    }),
  )
  must(alice !== undefined && bob !== undefined, 'two boot', simulation)
  const token = await alice.agent.invite()
  for (let attempt = 0; ; attempt += 1) {
    try {
      await bob.agent.join(token)
      return [alice, bob]
    } catch (error) {
      must(attempt < 20, `bob cannot join: ${error}`, simulation)
    }
  }
}

async function boot(simulation: Simulation, side: Side, watch: Watch): Promise<Side> {
  const { name } = side
  const host = simulation.host(name)
  const { clock, random, store, transports } = host.ports
  side.life += 1
  const { life } = side
  const pace = simulation.random(`pace/${name}/${life}`)
  side.agent = await createAgent({
    name,
    listen: [`/memory/${name}.1`],
    // Nobody sets these clocks for days.
    session: { timestampWindowMs: 60_000 },
    clock,
    random,
    store,
    transports,
    mailStore: side.disk.open(host),
    prepare: (agent) => {
      agent.handle('data', ({ payload }) => {
        const number = new DataView(payload.buffer, payload.byteOffset).getUint32(0)
        const handled = { number, life, endedMs: Number.POSITIVE_INFINITY }
        side.handled.push(handled)
        simulation.trace.add(simulation.nowMs, name, 'handles', number)
        const end = () => {
          handled.endedMs = simulation.nowMs
        }
        if (pace.chance(0.5)) return end()
        return new Promise<void>((resolve) => {
          clock.setTimer(pace.exponential(300), () => resolve(end()))
        })
      })
      agent.sessions.watch((event) => {
        if (event.kind === 'disconnected') watch.sessionEnded(name, event.code)
      })
    },
  })
  return side
}

/** The program of one life: sends what it has no receipt for, in its order, and then the rest at its own pace. */
function run(simulation: Simulation, from: Side, to: Side): void {
  const { life, agent, name, answered } = from
  const random = simulation.random(`program/${name}/${life}`)
  const { clock } = simulation.host(name)
  agent.sessions.learn({ agent: to.agent.id, addresses: [`/memory/${to.name}.1`] })
  const work = async () => {
    for (let number = 1; number <= mails; number += 1) {
      if (answered.has(number)) continue
      // A key stands for one content, also in the next life.
      const payload = new Uint8Array([4, 40, 2_000][number % 3] as number)
      new DataView(payload.buffer).setUint32(0, number)
      const options = {
        priority: rankOf(number),
        receipt: levels[number % levels.length] ?? 'stored',
        idempotencyKey: `mail ${number}`,
        ttlMs: 400 * hourMs,
      }
      agent.send(to.agent.id, 'data', payload, options).then(
        () => {
          if (from.life === life) answered.add(number)
        },
        () => {},
      )
      if (random.chance(0.7))
        await new Promise<void>(
          (resolve) => void clock.setTimer(random.exponential(60_000), resolve),
        )
    }
  }
  void work()
}

/** Returns hours without a network. */
async function injectFaults(
  simulation: Simulation,
  sides: readonly [Side, Side],
  watch: Watch,
): Promise<number> {
  const random: SeededRandom = simulation.random('faults')
  const { network } = simulation
  const pause = (ms: number) =>
    new Promise<void>((resolve) => void simulation.schedule(ms, resolve))
  let hours = 0
  for (let faults = random.between(1, faultsMax); faults > 0; faults -= 1) {
    await pause(random.pick([1, 30, 2_000, 300_000]))
    const kind = random.pick(['break', 'partition', 'one-way', 'power', 'power'])
    if (kind === 'break') network.breakOne()
    else if (kind === 'power') {
      const [side, other] = random.chance(0.5) ? sides : [sides[1], sides[0]]
      side.crashes[side.life] = simulation.nowMs
      simulation.host(side.name).crash()
      side.disk.crash()
      await pause(random.pick([10, 3_000, hourMs]))
      await boot(simulation, side, watch)
      run(simulation, side, other)
    } else {
      if (kind === 'partition') network.partition('alice', 'bob')
      else cutOneWay(simulation, random, 'alice', 'bob')
      const length = random.pick([0.01, 1, 6])
      hours += length
      await pause(length * hourMs)
      network.healAll()
    }
  }
  network.healAll()
  return hours
}

async function until(simulation: Simulation, isDone: () => boolean): Promise<void> {
  while (!isDone()) await new Promise<void>((resolve) => void simulation.schedule(1000, resolve))
}

function hasUnread(...sides: readonly Side[]): boolean {
  return sides.some(({ agent }) => agent.mail.box.stats.unread.messages > 0)
}

function check(simulation: Simulation, from: Side, to: Side): void {
  const first = new Map<number, Handled>()
  const latest = new Map<string, number>()
  for (const handled of to.handled) {
    const { number, life } = handled
    const before = first.get(number)
    if (before === undefined) {
      const rank = rankOf(number)
      const last = latest.get(rank) ?? 0
      must(number > last, `${to.name} handled ${number} after ${last}`, simulation)
      latest.set(rank, number)
    } else {
      must(before.life < life, `${to.name} handled ${number} twice in one life`, simulation)
      const crashMs = to.crashes[before.life] ?? 0
      const isExcused = before.endedMs + syncMsMax >= crashMs
      must(isExcused, `${to.name} handled ${number} again, long after it had`, simulation)
    }
    first.set(number, handled)
  }
  must(first.size === mails, `${first.size} mails of ${from.name} were handled`, simulation)
}

function rankOf(number: number): (typeof ranks)[number] {
  return ranks[number % ranks.length] as (typeof ranks)[number]
}
