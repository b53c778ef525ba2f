// What happens to the machines of a scene, and what each use has to show on the way.

import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import type { RemainingParts } from '@myelin/feature'
import { requireDamageFound } from '@myelin/fixtures/duties/damaged-stores'
import { filesIn, filesOf, isSaved, storesOf, strayFiles } from '@myelin/fixtures/duties/home-files'
import { type Machine, until } from '@myelin/fixtures/duties/machine'
import {
  advised,
  type DutyName,
  isTried,
  type Play,
  type Scene,
  type Trials,
  type Use,
} from '@myelin/fixtures/duties/use'
import type { HealthReport } from '@myelin/node'

export type PlayedUse = Use & { readonly play: Play }

type Step<Name extends DutyName> = (use: PlayedUse, trial: Trials[Name]) => Promise<unknown>

export class Story {
  readonly #test: TestContext
  readonly #scene: Scene
  readonly #uses: readonly PlayedUse[]

  /** The subtests of `test` have to run side by side. */
  constructor(test: TestContext, scene: Scene, uses: readonly PlayedUse[]) {
    this.#test = test
    this.#scene = scene
    this.#uses = uses
  }

  async tell(): Promise<void> {
    await this.#begin()
    await this.#restart()
    await this.#secondProcess()
    await this.#trouble()
    await this.#replaceMachine()
    await this.#each('members', 'changes its members', (_use, { change }) => change(this.#scene))
    await this.#remove()
    await this.#test.test('each file belongs to a store or to the agent', () => {
      assert.deepEqual([...new Set(this.#scene.all.flatMap(({ home }) => strayFiles(home)))], [])
    })
    await this.#end()
    await this.#test.test('no member was called a liar', () => {
      const lines = this.#scene.all.flatMap(({ log }) => log)
      assert.deepEqual(
        lines.filter((line) => line.includes('member-lied')),
        [],
      )
    })
  }

  async #begin(): Promise<void> {
    const { ann, bob } = this.#scene
    const begin = async (use: PlayedUse) => {
      await use.play.begin?.(this.#scene)
      await this.#works(use, ann, 'first')
      await this.#works(use, bob, 'saved')
    }
    await Promise.all(
      this.#uses.map((use) => this.#test.test(`${use.title} is put to use`, () => begin(use))),
    )
  }

  async #restart(): Promise<void> {
    const { ann } = this.#scene
    await ann.restart()
    await this.#each('restart', 'goes on after a crash', async (use) => {
      await this.#has(use, ann, 'first')
      await this.#works(use, ann, 'restarted')
    })
  }

  async #secondProcess(): Promise<void> {
    const { ann } = this.#scene
    await this.#each('second', 'has one writer', async (use, trial) => {
      await until(async () => assert.match(await ann.ok(...trial.command), trial.prints))
      const writing = trial.program?.(this.#scene)
      if (trial.refusal !== undefined) await assert.rejects(Promise.resolve(writing), trial.refusal)
      else if (writing !== undefined) await writing.then(() => this.#has(use, ann, 'second'))
      await this.#works(use, ann, 'undisturbed')
    })
  }

  async #trouble(): Promise<void> {
    const { ann, all } = this.#scene
    const troubles = async (use: Use, check: string) =>
      (await ann.call('health', {})).lines.filter(
        (line) => line.about === use.feature && line.check === check && line.state !== 'ok',
      )
    const isWell: Step<'health'> = (use, { check }) =>
      until(async () => assert.deepEqual(await troubles(use, check), []))
    await this.#each('health', 'reports no trouble that is not there', isWell)
    await Promise.all(all.map((machine) => machine.kill()))
    await this.#test.test('damage is found in every database', () => requireDamageFound(ann.home))
    const causes = this.#trials('health').map(([, { cause }]) => cause?.(this.#scene))
    const undoings = await Promise.all(causes)
    await ann.up()
    await this.#each('health', 'notices its trouble', async (use, { check, provoke }) => {
      await provoke?.(this.#scene)
      await until(async () => {
        const { lines } = await ann.call('health', {})
        assert.ok((await troubles(use, check)).length > 0, JSON.stringify(lines))
      })
    })
    await this.#showTrouble()
    await ann.kill()
    for (const undo of undoings) await undo?.()
    await this.#startAll()
    await this.#each('health', 'is well again', async (use, trial) => {
      await this.#works(use, ann, 'mended')
      await isWell(use, trial)
    })
  }

  async #showTrouble(): Promise<void> {
    if (this.#trials('health').length === 0) return
    const { ann } = this.#scene
    const reports = await Promise.all([ann.run('status', '--json'), ann.run('doctor', '--json')])
    const { text } = await ann.call('metrics', {})
    await this.#each('health', 'shows it in status, doctor and the metrics', async (use, trial) => {
      for (const { stdout } of reports) {
        const { lines, findings = lines } = JSON.parse(stdout)
        const own = (findings as HealthReport['lines']).filter(({ about }) => about === use.feature)
        const line = own.find(({ check, state }) => check === trial.check && state !== 'ok')
        assert.ok(line?.mend, `no trouble with advice in ${JSON.stringify(own)}`)
      }
      assert.notEqual(reports[0].code, 0)
      const series = `myelin_health{about="${use.feature}",check="${trial.check}"}`
      assert.match(text.split('\n').find((line) => line.startsWith(series)) ?? '', / [12]$/)
    })
  }

  async #replaceMachine(): Promise<void> {
    const { bob, all } = this.#scene
    const backup = join(bob.folder, '..', 'backup')
    await this.#backUp(backup)
    await this.#each('restore', 'goes on after the backup', (use) => this.#works(use, bob, 'later'))
    // What has not left the machine is lost with it.
    for (const [use, { outcome }] of this.#trials('restore'))
      if (outcome === 'catches up') await this.#has(use, this.#scene.ann, 'later')
    await Promise.all(all.map((machine) => machine.kill()))
    await bob.lose()
    const printed = await bob.ok('restore', backup)
    assert.ok(existsSync(join(bob.folder, 'myelin.toml')), `no settings came back:\n${printed}`)
    await bob.ok('restore', '--done')
    await bob.up()
    const checks = this.#trials('restore').flatMap(([{ title }, { alone }]) =>
      alone
        ? [
            this.#test.test(
              `${title} is safe while alone`,
              async () => void (await alone(this.#scene)),
            ),
          ]
        : [],
    )
    await Promise.all(checks)
    await bob.kill()
    await this.#startAll()
    await this.#each('restore', 'is restored as it declares', async (use, { outcome, follow }) => {
      if (outcome === 'starts anew' && use.play.read !== undefined)
        assert.deepEqual(await use.play.read(bob, this.#scene).catch(() => []), [])
      await follow?.(this.#scene, printed)
      if (outcome !== 'starts anew') await this.#has(use, bob, 'saved')
      if (outcome === 'catches up') await this.#has(use, bob, 'later')
      await this.#works(use, bob, 'restored')
    })
  }

  async #backUp(backup: string): Promise<void> {
    const { bob } = this.#scene
    const filesOfUse = (use: Use) => storesOf(use.feature).flatMap((one) => filesOf(one, bob.home))
    const before = this.#uses.flatMap(filesOfUse)
    await bob.ok('backup', backup)
    const saved = filesIn(backup)
    await this.#each('backup', 'is saved as it declares', async (use) => {
      const lasting = filesOfUse(use).filter((name) => before.includes(name))
      assert.notDeepEqual(lasting, [], 'it has no file in a declared store')
      assert.deepEqual(
        lasting.filter((name) => saved.includes(name)),
        lasting.filter(isSaved),
      )
    })
  }

  async #remove(): Promise<void> {
    const { ann, last } = this.#scene
    await this.#each(
      'removal',
      'has a part for the last machine',
      async (_use, { give, hasPart }) => {
        await give?.(this.#scene)
        await until(async () => assert.ok(await hasPart(this.#scene)))
      },
    )
    const { entries } = await ann.call('trust-list', {})
    const told: RemainingParts = JSON.parse(await ann.ok('trust', 'remove', last.id, '--json'))
    await this.#each(
      'removal',
      'forgets a removed peer',
      async (_use, { ends, lists, hasPart }) => {
        const report = JSON.stringify(told)
        assert.deepEqual(told.unchecked, [])
        if (ends !== undefined)
          assert.ok(
            told.ended?.some(({ kind }) => kind === ends),
            report,
          )
        if (lists === undefined) return until(async () => assert.ok(!(await hasPart(this.#scene))))
        const part = told.remaining.find(({ kind }) => kind === lists)
        assert.ok(part?.command ?? part?.note, report)
      },
    )
    const roles = entries.find(({ agent }) => agent === last.id)?.roles
    await ann.call('trust-add', {
      agent: last.id,
      name: last.name,
      ...(roles && { roles: [...roles] }),
    })
  }

  async #end(): Promise<void> {
    const trials = this.#trials('end')
    const end = ([use, trial]: (typeof trials)[number]) =>
      this.#test.test(`${use.title} ends, and can be used anew`, () => this.#endOne(use, trial))
    await Promise.all(trials.filter(([, { refusal }]) => refusal === undefined).map(end))
    for (const trial of trials) if (trial[1].refusal !== undefined) await end(trial)
  }

  async #endOne(use: PlayedUse, { refusal, follow, anew }: Trials['end']): Promise<void> {
    const { ann } = this.#scene
    const words = ['end', use.feature ?? '', '--yes']
    const stores = storesOf(use.feature).filter((store) => !('outlivesEnd' in store))
    const files = () => stores.flatMap((store) => filesOf(store, ann.home))
    assert.equal(files().length > 0, stores.length > 0, 'it has no file to delete')
    if (refusal === undefined) await ann.ok(...words)
    else {
      const { code, stderr } = await ann.run(...words)
      assert.notEqual(code, 0)
      assert.match(stderr, refusal)
      assert.equal(files().length > 0, stores.length > 0, 'it has refused, and lost its files')
      const force = () => ann.ok(...advised(stderr, refusal)).then(() => ann.ok(...words))
      await (follow?.(this.#scene) ?? force())
    }
    assert.deepEqual(files(), [])
    await (anew ?? use.play.begin)?.(this.#scene)
    assert.ok(anew !== undefined || !(await use.play.read?.(ann, this.#scene))?.includes('first'))
    await this.#works(use, ann, 'anew')
  }

  /** A mesh begins at ann. A member that does not find her tries again only after 30 s. */
  async #startAll(): Promise<void> {
    const { ann, all } = this.#scene
    await ann.up()
    await Promise.all(all.slice(1).map((machine) => machine.up()))
  }

  async #works(use: PlayedUse, at: Machine, word: string): Promise<void> {
    await until(() => use.play.work(at, word, this.#scene))
    await this.#has(use, at, word)
  }

  async #has({ play: { read } }: PlayedUse, at: Machine, word: string): Promise<void> {
    if (read === undefined) return
    await until(async () => {
      const words = await read(at, this.#scene)
      assert.ok(words.includes(word), `${at.name} has [${words}], but not "${word}"`)
    })
  }

  #trials<Name extends DutyName>(name: Name): (readonly [PlayedUse, Trials[Name]])[] {
    return this.#uses.flatMap((use) => {
      const duty = use.duties[name]
      return isTried<object>(duty) ? [[use, duty as Trials[Name]] as const] : []
    })
  }

  async #each<Name extends DutyName>(name: Name, title: string, step: Step<Name>): Promise<void> {
    await Promise.all(
      this.#trials(name).map(([use, trial]) =>
        this.#test.test(`${use.title} ${title}`, async () => void (await step(use, trial))),
      ),
    )
  }
}
