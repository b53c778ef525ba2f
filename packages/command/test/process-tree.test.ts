// Tables of processes that a real system does not produce on demand. No signal leaves the test.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type ProcessSystem, ProcessTree } from '../src/processes/process-tree.ts'

const slow = { tags: ['slow'] }
const stranger = {
  name: 'sh',
  state: 'S',
  parent: 1,
  group: 7,
  session: 7,
  threads: 1,
  start: 20,
  environ: '',
  file: '',
}
type Row = Partial<typeof stranger>
const command: Row = { group: 100, session: 100, start: 10 }

/** The command has the id 100. */
function treeWith(others: Record<number, Row>, hasProc = true) {
  const rows: Record<string, Row> = { 100: command, ...others }
  const rowOf = (pid = '') => ({ ...stranger, ...rows[pid] })
  const sent: { target: number; signal: string; atMs: number }[] = []
  let atMs = 0
  const system: ProcessSystem = {
    hasProc: () => hasProc,
    listProc: () => ['self', ...Object.keys(rows)],
    readLink: (path) => rowOf(path.split('/')[2]).file,
    readFile(path) {
      const [, , pid = '', file] = path.split('/')
      if (!(pid in rows)) return undefined
      const { name, state, parent, group, session, threads, start, environ } = rowOf(pid)
      // In proc_pid_stat(5), the threads are field 20 and the start is field 22.
      const stat = `${pid} (${name}) ${state} ${parent} ${group} ${session} ${'0 '.repeat(13)}${threads} 0 ${start} 0\n`
      return file === 'stat' ? stat : environ
    },
    ps: () =>
      Object.keys(rows)
        .map((pid) => {
          const { parent, group, state, start } = rowOf(pid)
          return `  ${pid}  ${parent} ${group} ${state}s+  Mon Jan  5 10:00:${start} 2026\n`
        })
        .join(''),
    kill: (target, signal) => signal === 0 || sent.push({ target, signal, atMs }) > 0,
    monotonicMs: () => atMs,
    async delay(ms) {
      atMs += ms
    },
  }
  const tree = new ProcessTree(100, 'the-mark', system)
  const targets = () => {
    tree.signal('SIGTERM')
    return sent.splice(0).map(({ target }) => target)
  }
  return { tree, rows, system, sent, targets }
}

for (const [what, row, isSignalled] of [
  ['a stranger', {}, false],
  ['a child in another session', { parent: 100 }, true],
  ['an orphan in the session', { session: 100 }, true],
  ['a member of the group', { group: 100 }, false],
  ['a daemon with the variable', { environ: 'A=1\0_MYELIN_COMMAND=the-mark\0' }, true],
  ['a daemon with the file', { file: '/the-mark (deleted)' }, true],
  ['an older process that was handed the file', { file: '/the-mark', start: 9 }, false],
  ['a stranger whose name imitates the fields', { name: 'a) S 100 100 100' }, false],
  ['a child whose name imitates a zombie', { name: 'a) Z 1\n', parent: 100 }, true],
  ['a zombie', { parent: 100, state: 'Z' }, false],
  ['a child whose first thread has ended', { parent: 100, state: 'Z', threads: 2 }, true],
] as const)
  test(`${what} gets ${isSignalled ? 'a' : 'no'} signal of its own`, slow, () => {
    assert.deepEqual(treeWith({ 200: row }).targets(), isSignalled ? [-100, 200] : [-100])
  })

for (const source of ['/proc', 'ps'])
  test(`by ${source}, an orphan stays in the tree until its id is reused`, slow, () => {
    const { tree, rows, targets } = treeWith(
      { 50: { parent: 200, state: 'R' }, 200: { parent: 100 } },
      source === '/proc',
    )
    assert.deepEqual(targets(), [-100, 200, 50])
    delete rows[200]
    rows[50] = { state: 'D' }
    assert.deepEqual([targets(), tree.isBusy()], [[50, -100], true])
    rows[50] = { state: 'R', start: 30 }
    assert.deepEqual([targets(), tree.isBusy()], [[-100], false])
  })

test('the group of a stranger that got the id of the command is left alone', slow, () => {
  const { rows, targets } = treeWith({})
  rows[100] = rows[101] = { ...command, start: 30 }
  assert.deepEqual(targets(), [])
  delete rows[100]
  assert.deepEqual(targets(), [])
})

test('a daemon that forks and exits while the table is read is found', slow, (t) => {
  const { system, targets } = treeWith({ 201: { environ: 'the-mark' } })
  t.mock.method(system, 'listProc', () => ['100', '200'], { times: 1 })
  assert.deepEqual(targets(), [-100, 201])
})

test('KILL follows the grace, and a process that outlasts it is given up', slow, async () => {
  const { tree, sent } = treeWith({})
  await tree.end(5000)
  assert.deepEqual(
    sent.map(({ signal }) => signal),
    ['SIGTERM', ...Array(10).fill('SIGKILL')],
  )
  assert.ok(sent[1]!.atMs >= 5000 && sent[1]!.atMs <= 5200)
})

test('a command that obeys TERM is not waited for', slow, async () => {
  const { tree, rows, sent, system } = treeWith({})
  const ending = tree.end(5000)
  delete rows[100]
  await ending
  assert.deepEqual([sent.length, system.monotonicMs()], [1, 10])
})

test('daemons are spared with their children, unless they hold the output', async () => {
  const daemon = (session: number, more: Row = {}) => ({
    group: session,
    session,
    environ: 'the-mark',
    ...more,
  })
  const socket = { file: 'socket:[9]' }
  const rows = {
    200: daemon(200),
    201: daemon(200, { parent: 200, ...socket }),
    300: daemon(300, socket),
    301: daemon(300, { parent: 300 }),
  }
  for (const [isOutputOpen, ended] of [
    [true, [-100, 300, 301]],
    [false, [-100]],
  ] as const) {
    const { tree, targets } = treeWith(rows)
    assert.equal(await tree.spareDaemons(() => isOutputOpen), !isOutputOpen)
    assert.deepEqual(targets(), ended)
  }
})

test('a process that computes gets a bounded time to leave the session', async () => {
  for (const [leavesMs, ended] of [
    [100, [-100]],
    [60_000, [-100, 200]],
  ] as const) {
    const { tree, rows, system, targets } = treeWith({
      200: { group: 200, session: 100, state: 'R' },
    })
    const { delay } = system
    system.delay = async (ms) => {
      await delay(ms)
      if (system.monotonicMs() >= leavesMs) rows[200] = { ...rows[200], session: 200 }
    }
    await tree.spareDaemons(() => false)
    assert.deepEqual(targets(), ended)
  }
})
