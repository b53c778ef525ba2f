import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { MemoryStream } from '../src/memory/memory-stream.ts'
import { MovingStream } from '../src/shm/moving-stream.ts'

/** One end, which writes consecutive bytes and notes what happens to it. */
class Side {
  readonly stream: MovingStream
  readonly sent: number[] = []
  readonly received: number[] = []
  readonly events: string[] = []
  #isEnded = false

  constructor(first: MemoryStream) {
    this.stream = new MovingStream(first, { afterBytes: 1, busy: () => {} })
    this.stream.attach({
      data: (chunk) => {
        if (this.events.length > 0) this.events.push('late data')
        this.received.push(...chunk)
      },
      drain: () => {},
      end: () => void this.events.push('end'),
      closed: (error) => void this.events.push(error === undefined ? 'closed' : 'broken'),
    })
  }

  write(): void {
    if (this.#isEnded) return
    const bytes = [0, 1, 2].map((i) => (this.sent.length + i) % 256)
    this.sent.push(...bytes)
    this.stream.write(Uint8Array.from(bytes))
  }

  end(): void {
    this.#isEnded = true
    this.stream.end()
  }
}

/** Two connections whose deliveries wait for their turn, so that either can overtake the other. */
function scene() {
  const turns: [(() => void)[], (() => void)[]] = [[], []]
  const pair = (index: 0 | 1) => MemoryStream.pair('/a', '/b', (turn) => turns[index].push(turn))
  const [first, second] = [pair(0), pair(1)]
  const [leader, follower] = [new Side(first.server), new Side(first.client)]
  let stage = 0
  const steps = {
    first: () => turns[0].shift()?.(),
    second: () => turns[1].shift()?.(),
    // As in the handshake of shared memory, the follower has the second stream before the leader.
    meet: () => {
      stage += 1
      if (stage === 1) follower.stream.moveTo(second.client, { isLeading: false })
      if (stage === 2) leader.stream.moveTo(second.server, { isLeading: true })
    },
    miss: () => {
      if (stage !== 1) return
      stage = 2
      second.server.destroy()
    },
    write: (side: Side) => side.write(),
    pause: (side: Side) => side.stream.pause(),
    resume: (side: Side) => side.stream.resume(),
    end: (side: Side) => side.end(),
    destroy: (side: Side) => side.stream.destroy(),
  }
  const play = async (script: readonly (readonly [keyof typeof steps, boolean])[]) => {
    for (const [step, isLeader] of script) {
      steps[step](isLeader ? leader : follower)
      await undefined
    }
    steps.miss()
    for (const side of [leader, follower]) {
      side.stream.resume()
      side.end()
    }
    await undefined
    while (turns.some((waiting) => waiting.length > 0)) {
      steps.second()
      steps.first()
    }
  }
  return { leader, follower, play }
}

const usual = ['first', 'second', 'second', 'meet', 'write', 'write', 'resume'] as const
const scripts = <Rare extends string>(...rare: Rare[]) =>
  fc.array(fc.tuple(fc.constantFrom(...usual, ...usual, ...usual, ...rare), fc.boolean()), {
    maxLength: 60,
    size: 'max',
  })

test('whenever a stream moves or fails to, all bytes arrive in order, and then the end', async () => {
  await fc.assert(
    fc.property(scripts('pause', 'end', 'miss'), async (script) => {
      const { leader, follower, play } = scene()
      await play(script)
      assert.deepEqual(leader.received, follower.sent)
      assert.deepEqual(follower.received, leader.sent)
      for (const { events } of [leader, follower]) assert.deepEqual(events, ['end', 'closed'])
    }),
    { numRuns: 500 },
  )
})

test('a stream that is destroyed during a move closes once on both sides, without a gap', async () => {
  await fc.assert(
    fc.property(scripts('pause', 'end', 'destroy'), async (script) => {
      const { leader, follower, play } = scene()
      await play(script)
      for (const [{ received, events }, { sent }] of [
        [leader, follower],
        [follower, leader],
      ] as const) {
        assert.deepEqual(received, sent.slice(0, received.length))
        assert.match(events.join(), /^(end,)?(closed|broken)$/)
        if (events[0] === 'end') assert.equal(received.length, sent.length)
      }
    }),
    { numRuns: 500 },
  )
})
