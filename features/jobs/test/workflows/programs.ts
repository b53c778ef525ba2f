// Handlers that are built from a seed, and what they do.

import { setTimeout } from 'node:timers/promises'
import type { RunningJob } from '@myelin/node'
import * as fc from 'fast-check'

export type Program =
  | { kind: 'step'; failures: number; ms: number; hasParts: boolean }
  | { kind: 'sleep' | 'retry'; ms: number }
  | { kind: 'wait'; ms: number; timeoutMs: number | undefined }
  | { kind: 'child'; fails: boolean }
  | { kind: 'loop'; body: Program; turns: number }
  | { kind: 'then' | 'all' | 'race' | 'catch' | 'finally'; a: Program; b: Program }

const ms = fc.nat(6)

export const programs: fc.Arbitrary<Program> = fc.letrec<{ program: Program }>((tie) => {
  const inner = tie('program')
  const kind = <Kind extends string>(...kinds: Kind[]) => fc.constantFrom(...kinds)
  return {
    program: fc.oneof(
      { maxDepth: 4, depthSize: 'xlarge' },
      fc.oneof(
        fc.record({ kind: kind('step'), failures: fc.nat(2), ms, hasParts: fc.boolean() }),
        fc.record({ kind: kind('sleep', 'retry'), ms }),
        fc.record({ kind: kind('wait'), ms, timeoutMs: fc.option(ms, { nil: undefined }) }),
        fc.record({ kind: kind('child'), fails: fc.boolean() }),
      ),
      fc.record({ kind: kind('loop'), body: inner, turns: fc.integer({ min: 2, max: 3 }) }),
      {
        weight: 5,
        arbitrary: fc.record({
          kind: kind('then', 'all', 'race', 'catch', 'finally'),
          a: inner,
          b: inner,
        }),
      },
    ),
  }
}).program

export interface World {
  /** Called before and after each effect, and for each outcome. The worker may be replaced then. */
  tick(): void
  /** Counts the calls of the function of a step. */
  called(name: string): number
  got(name: string, outcome: string): void
  asked(name: string, delayMs: number): void
}

/** Each branch that depends on an outcome stores a step with that outcome in its name. */
export async function runProgram(job: RunningJob, program: Program, world: World): Promise<void> {
  const branches: Promise<unknown>[] = []
  const mark = (name: string) =>
    observe(
      name,
      job.step(name, () => world.called(name)),
    )
  const observe = async (name: string, call: Promise<unknown>) => {
    const value = await call.catch((error) => {
      if (error.code === 'JOB_STEP' || error.code === 'JOB_DEAD') world.got(name, reasonOf(error))
      throw error
    })
    world.got(name, `${JSON.stringify(value)}`)
    return value
  }
  const branch = (one: Program, name: string) => {
    const running = run(one, name)
    branches.push(running.catch(() => {}))
    return running
  }
  const run = async (one: Program, name: string): Promise<unknown> => {
    switch (one.kind) {
      case 'step':
        return await observe(
          name,
          job.step(name, () => work(one, name, world), { attempts: 2 }),
        )
      case 'retry':
        return await observe(
          name,
          job.step(name, () => world.called(name) > 1 || job.retryAfter(one.ms)),
        )
      case 'sleep':
        return await observe(name, job.sleep(name, one.ms))
      case 'wait': {
        world.asked(name, one.ms)
        const message = await observe(name, job.receive(name, { timeoutMs: one.timeoutMs }))
        return await mark(`${name} ${message === undefined ? 'silent' : 'heard'}`)
      }
      case 'child':
        return await observe(name, job.child(name, 'leaf', one.fails, { attempts: 1 }))
      case 'loop':
        for (let turn = 0; turn < one.turns; turn += 1) await run(one.body, `${name}${turn}`)
        return
      case 'then':
        return await run(one.a, `${name}a`).then(() => run(one.b, `${name}b`))
      case 'all':
        return await Promise.all([branch(one.a, `${name}a`), branch(one.b, `${name}b`)])
      case 'race': {
        const sides = (['a', 'b'] as const).map((side) =>
          branch(one[side], name + side).then(() => side),
        )
        return await mark(`${name} won by ${await Promise.race(sides)}`)
      }
      case 'catch':
        return await run(one.a, `${name}a`).catch(async (error) => {
          await mark(`${name} caught ${reasonOf(error)}`)
          await run(one.b, `${name}b`)
        })
      case 'finally':
        return await run(one.a, `${name}a`).finally(() => run(one.b, `${name}b`))
    }
  }
  await run(program, 'p').catch((error) => mark(`failed ${reasonOf(error)}`))
  for (const one of branches) await one
  await mark('end')
}

function work(one: Program & { kind: 'step' }, name: string, world: World) {
  const call = world.called(name)
  const end = async () => {
    await setTimeout(one.ms)
    world.tick()
    if (call <= one.failures) throw Object.assign(new Error('busy'), { code: `${name}.${call}` })
    return call
  }
  return one.hasParts ? withPart(`${name} ${call}`, end) : end()
}

async function* withPart(part: string, end: () => Promise<number>) {
  yield part
  return await end()
}

function reasonOf(error: { code: string; cause?: { code: string } }): string {
  return `${error.code} ${error.cause?.code}`
}
