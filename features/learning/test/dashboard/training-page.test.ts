import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { AgentId } from '@myelin/identity'
import { trainingPage } from '../../src/feature/dashboard/training-page.ts'
import { enterActivity, enterTurn } from '../../src/feature/learn/activity.ts'
import { enter, newRecord, type TrainingRecord } from '../../src/feature/learn/training-record.ts'
import type { TrainingLine } from '../../src/feature/swarm/events.ts'
import type { ModelEvent, ModelRound } from '../../src/own-model/model-events.ts'
import type { SwarmEvent } from '../../src/rounds/events.ts'
import { chartsOf, factsOf, rowsOf, textOf } from './pages.ts'

type Times = Readonly<Record<string, number | undefined>>

const ownModel = { model: 'first.safetensors' }
const [ann, bob] = ['ann', 'bob'] as [AgentId, AgentId]

/** A coordinator whose time the test sets. */
class Training {
  record: TrainingRecord
  nowMs = Date.now()

  constructor(names: readonly string[], options: TrainingRecord['options'] = ownModel) {
    this.record = newRecord({ options, rounds: 10, wanted: names.length })
    for (const name of names) {
      this.hear({ event: 'connected', agent: name, name, security: '', transport: '' })
      this.tell({ kind: 'worker-registered', worker: name as AgentId })
    }
  }

  hear(line: TrainingLine, afterMs = 0): void {
    enter(this.record, line)
    enterActivity(this.record, line, this.nowMs + afterMs)
  }

  tell(swarm: SwarmEvent | ModelEvent, afterMs = 0): void {
    this.hear({ event: 'swarm', swarm } as TrainingLine, afterMs)
  }

  /** A site without a time keeps its task. */
  begin(round: number, times: Times): void {
    this.tell({ kind: 'round-started', round, rounds: 10 })
    for (const [name, ms] of Object.entries(times)) {
      const task = { worker: name as AgentId, taskId: `round-${round}-train-${name}` }
      this.tell({ kind: 'task-assigned', ...task })
      if (ms !== undefined) this.tell({ kind: 'update-accepted', ...task, round }, ms)
    }
    this.nowMs += Math.max(0, ...Object.values(times).map((ms) => ms ?? 0))
  }

  round(round: number, times: Times, more: Partial<ModelRound> = {}): void {
    this.begin(round, times)
    const result = { round, updates: 2, metrics: { loss: 1 / round }, bytes: 0, messages: 0 }
    this.tell({ kind: 'model-measured', ...result, ...more })
  }

  page(query: Readonly<Record<string, string>> = {}) {
    // As another process reads it.
    const record = JSON.parse(JSON.stringify(this.record)) as TrainingRecord
    return trainingPage(record, { path: [], query, home: 'my folder' })
  }
}

test('the slow site is named, marked and first, and the end follows from the pace', () => {
  const training = new Training(['ann', 'bob', 'cy'])
  for (const round of [1, 2]) training.round(round, { ann: 1000, bob: 1100, cy: 4000 })
  training.begin(3, { ann: 1000, bob: undefined, cy: undefined })
  const page = training.page()
  assert.match(textOf(page.summary), /^cy is the slow site: 4000 ms .* others need 1000 ms\.$/)
  assert.deepEqual(
    rowsOf(page).map((row) => [row.Site, row.Now, row['Work in the last rounds']]),
    [
      ['cy [slow]', '[training]', '4000 ms, 4000 ms'],
      ['ann', '[waiting]', '1000 ms, 1000 ms'],
      ['bob', '[training]', '1100 ms, 1100 ms'],
    ],
  )
  assert.equal(factsOf(page)['Rounds done'], '2 of 10')
  assert.equal(factsOf(page)['Estimated end'], `@${training.nowMs - 1000 + 8 * 4000}`)
})

test('sites of a similar pace are not slow, but one that hangs is, and the end is then unknown', () => {
  const training = new Training(['ann', 'bob'])
  training.nowMs -= 60_000
  training.round(1, { ann: 1000, bob: 1400 })
  assert.equal(training.page().summary, undefined)
  training.begin(2, { ann: undefined, bob: 1400 })
  assert.equal(rowsOf(training.page())[0]?.Site, 'ann [overdue] [the round waits for it]')
  assert.match(factsOf(training.page())['Estimated end'] ?? '', /overdue/)
})

test('transfers, losses of contact and missed rounds are shown with their reasons', () => {
  const training = new Training(['ann', 'bob'])
  const now = () => rowsOf(training.page()).map((row) => [row.Now, row['Rounds missed'], row.note])
  training.begin(1, { ann: undefined, bob: undefined })
  training.tell({ kind: 'transfer', worker: ann, direction: 'up', bytes: 1, total: 4 })
  enterTurn(training.record, { worker: bob, is: 'no result', reason: 'is late' }, training.nowMs)
  assert.deepEqual(now(), [
    ['[sending]', '0', undefined],
    ['[no result]', '0', 'is late'],
  ])
  training.tell({ kind: 'worker-lost', worker: bob, freed: [] })
  const missing = { updates: 1, measurements: 1, reasons: { [bob]: 'has left' } }
  training.round(1, { ann: 5 }, { missing })
  assert.deepEqual(now()[1], ['[absent]', '1', 'is late'])
})

test('a killed coordinator has stopped, and nothing is said of what its sites do', () => {
  const training = new Training(['ann', 'bob'])
  training.round(1, { ann: 10, bob: 10 })
  training.begin(2, { ann: undefined, bob: undefined })
  training.record.processId = 2 ** 22 + 1
  const page = training.page()
  assert.equal(factsOf(page).State, '[stopped]')
  assert.match(textOf(page.summary), /after 1 of 10 rounds.* --home 'my folder'$/)
  assert.doesNotMatch(JSON.stringify(page), /"training"|Estimated|sinceMs/)
})

test('after a restart, the rounds that are reported again keep their times and count once', () => {
  const training = new Training(['ann', 'bob'])
  const missing = { updates: 1, measurements: 1, reasons: { [bob]: 'has left' } }
  training.round(1, { ann: 2000 }, { missing })
  training.record = newRecord({ options: ownModel, rounds: 10, wanted: 2 }, training.record)
  const first = { round: 1, updates: 1, metrics: { loss: 1 }, bytes: 0, messages: 0, missing }
  training.tell({ kind: 'model-measured', ...first })
  assert.equal(training.page().summary, '0 of 2 sites are here.')
  assert.equal(factsOf(training.page()).State, '[waiting for sites]')
  training.round(2, { ann: 3000, bob: 3000 })
  const page = training.page()
  assert.deepEqual(chartsOf(page).get('loss'), { x: [1, 2], y: [1, 0.5] })
  assert.deepEqual(chartsOf(page).get('seconds per round')?.y, [2, 3])
  assert.equal(rowsOf(page)[1]?.['Rounds missed'], '1')
})

test('with a privacy budget, what is spent is shown, and no time of a site is recorded', () => {
  const training = new Training(['ann', 'bob'], { ...ownModel, epsilon: '8' })
  training.round(1, { ann: 1234, bob: 9000 }, { metrics: {}, epsilon: 2.5 })
  const page = training.page()
  assert.equal(factsOf(page)['Privacy spent'], 'ε 2.50 of 8')
  assert.deepEqual(rowsOf(page).map(Object.keys)[0], ['Site', 'Now', 'Rounds missed'])
  assert.equal(new Set(training.record.activity?.sites.map(({ sinceMs }) => sinceMs)).size, 1)
  assert.doesNotMatch(JSON.stringify(training.record), /:1234\b|\[1234/)
  assert.equal(page.summary, undefined)
})

test('the loss of digits is the mean of one report for each update', () => {
  const training = new Training(['ann', 'bob'], {})
  const report = (worker: AgentId, loss: number) =>
    training.tell({ kind: 'status', worker, status: { state: 'done', metrics: { loss } } })
  training.begin(1, { ann: 10, bob: 20 })
  report(ann, 1)
  report(ann, 100)
  const result = { round: 1, updates: 2, accuracy: 0.5, bytes: 0, messages: 0 }
  training.tell({ kind: 'round-finished', ...result })
  report(bob, 3)
  const charts = chartsOf(training.page())
  assert.deepEqual([charts.get('accuracy')?.y, charts.get('training loss')?.y], [[0.5], [2]])
})

test('the record of an earlier version is shown with what it has', () => {
  const training = new Training(['ann'])
  training.round(1, { ann: 10 })
  delete training.record.activity
  assert.deepEqual([...chartsOf(training.page()).keys()], ['loss'])
  assert.equal(rowsOf(training.page())[0]?.Now, '[waiting]')
})

test('5,000 rounds, 40 metrics and 200 sites stay under 200 kB a page, with every spike and site', () => {
  const names = Array.from({ length: 200 }, (_, at) => `${'site'.repeat(15)}-${at}`)
  const training = new Training(names)
  training.round(1, Object.fromEntries(names.map((name) => [name, 1000])))
  const metricsOf = (round: number) =>
    Array.from({ length: 40 }, (_, at) => [`m${at}`, round === 3333 ? 99 : Math.sin(round) / 1e7])
  const results = Array.from({ length: 5000 }, (_, round) => ({
    round,
    metrics: Object.fromEntries(metricsOf(round)),
    bytes: 0,
    endedMs: 0,
  }))
  const record = { ...training.record, results }
  const pages = ['1', '2', '3', '4', '5', '6', '7', '8'].map((page) =>
    trainingPage(record, { path: [], query: { sites: page, charts: page }, home: undefined }),
  )
  for (const page of pages) assert.ok(JSON.stringify(page).length < 200_000)
  assert.equal(new Set(pages.flatMap(rowsOf).map((row) => row.Site)).size, 200)
  const charts = new Map(pages.flatMap((page) => [...chartsOf(page)]))
  assert.equal(charts.size, 41)
  const { x = [], y = [] } = charts.get('m39') ?? {}
  assert.deepEqual([x[0], x.at(-1), y[x.indexOf(3333)]], [0, 4999, 99])
})

test('the page has the figure of each site, and what was said about the plan', () => {
  const training = new Training([ann, bob])
  training.tell({ kind: 'warning', text: 'the noise will bury the model' })
  const measured = (agent: AgentId, accuracy: number) => ({
    agent,
    name: agent,
    measured: { examples: 1, metrics: { accuracy } },
  })
  const sites = [measured(ann, 0.95), measured(bob, 0.125)]
  training.round(1, { ann: 1, bob: 1 }, { metrics: { accuracy: 0.93 }, sites })
  const shown = JSON.stringify(training.page())
  assert.match(shown, /Last accuracy.*"ann".*95\.0 %.*"bob".*12\.5 %/)
  assert.match(shown, /the noise will bury the model/)
})
