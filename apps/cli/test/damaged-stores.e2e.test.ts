// An agent whose databases are damaged: what its reads give, what it says, and what a repair saves.

import assert from 'node:assert/strict'
import {
  cpSync,
  existsSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { after, before, test } from 'node:test'
import { silentLogger } from '@myelin/base'
import { filesIn, Machine, until } from '@myelin/fixtures/duties'
import { damagedForms, databasesIn } from '@myelin/fixtures/duties/damaged-stores'
import { attachAgent, createAgent, type NodeAgent } from '@myelin/node'
import { findDamage } from '@myelin/storage'

const root = mkdtempSync(join(tmpdir(), 'myelin-damaged-'))
const original = join(root, 'original')
const long = (word: string) =>
  `${word}-begins ${`${word} `.repeat(2500)}${word}-middle ${`${word} `.repeat(2500)}${word}-ends`
const values = (word: string) => ['first', long(word), 'last']
const ids: string[] = []
let friend = ''

const start = (home: string) => createAgent({ home, logger: silentLogger })

before(async () => {
  await using agent = await start(original)
  await using other = await createAgent({ logger: silentLogger, listen: ['/ip4/127.0.0.1/tcp/0'] })
  friend = other.id
  await agent.join(await other.invite())
  await agent.topics.retain('news')
  const vault = await agent.vault.open('shop')
  for (const at of [0, 1, 2]) {
    ids.push((await agent.jobs.submit('review', values('job')[at])).id)
    await agent.topics.publish('news', values('topic')[at], { type: 'json' })
    await vault.set(`key ${at}`, values('vault')[at])
    await other.mail.send(agent.id, 'json', values('mail')[at], { receipt: 'stored' })
  }
})
after(() => rmSync(root, { recursive: true, force: true }))

/** What each part gives. Each list has only values that were read without an error. */
const reads = {
  async job(agent: NodeAgent) {
    const inputs: unknown[] = []
    await using worker = agent.jobs.work('review', ({ input }) => void inputs.push(input), {
      concurrency: 1,
    })
    await worker.ready
    for (const id of ids)
      await agent.jobs
        .get(id, { signal: AbortSignal.timeout(1500) })
        .then((job) => job.result({ timeoutMs: 1500 }))
        .catch((error) => {
          if (error.code !== 'JOB_DEAD') throw error
        })
    return inputs
  },
  async topic(agent: NodeAgent) {
    using reader = await agent.topics.inbox('news')
    return await takeAll(reader, 700)
  },
  async mail(agent: NodeAgent) {
    using reader = agent.mail.inbox({ types: ['json'] })
    return await takeAll(reader, 50)
  },
  async vault(agent: NodeAgent) {
    const vault = await agent.vault.get('shop')
    const read = (at: number) => {
      try {
        return [vault.get(`key ${at}`)]
      } catch {
        return []
      }
    }
    return [0, 1, 2].flatMap(read)
  },
}

async function takeAll(
  reader: { next(options: object): Promise<{ payload: unknown } | undefined> },
  timeoutMs: number,
) {
  const all = []
  while (all.length < 3) {
    const one = await reader.next({ timeoutMs })
    if (one === undefined) break
    all.push(one.payload)
  }
  return all
}

function copyTo(home: string): string {
  rmSync(home, { recursive: true, force: true })
  cpSync(original, home, { recursive: true })
  return home
}

function zeroPage(file: string, mark: string | number): void {
  const bytes = readFileSync(file)
  const [pageBytes, at] = [
    bytes.readUInt16BE(16),
    typeof mark === 'number' ? mark : bytes.indexOf(mark),
  ]
  assert.ok(at >= 0, `${file} lacks ${mark}`)
  writeFileSync(file, bytes.fill(0, at - (at % pageBytes), at - (at % pageBytes) + pageBytes))
}

const troubles = async (agent: NodeAgent) =>
  (await agent.health()).lines.filter(
    ({ state, says }) => state !== 'ok' && /damaged|could not be read/.test(says),
  )

test('whichever page is zeroed or cut off, a read gives what was confirmed, or health says why not', async () => {
  const names = databasesIn(original)
  assert.ok(names.length >= 5, names.join())
  let round = 0
  for (const name of names)
    for (const [how, bytes] of damagedForms(readFileSync(join(original, name)))) {
      const home = copyTo(join(root, `round-${round++}`))
      writeFileSync(join(home, name), bytes)
      const where = `${name}: ${how}`
      const agent = await start(home).catch((error) =>
        assert.match(error.message, /is damaged.*myelin repair/, where),
      )
      if (agent) {
        await using _ = agent
        let isWhole = agent.trust.list().some((entry) => entry.agent === friend)
        for (const [part, read] of Object.entries(reads).filter(([part]) => name.includes(part))) {
          const got: unknown[] = await read(agent).catch(() => [])
          for (const one of got)
            assert.ok(
              values(part).includes(one as string),
              `${where} gives ${String(one).slice(0, 40)}`,
            )
          isWhole &&= new Set(got).size === 3
        }
        if (!isWhole) assert.notDeepEqual(await troubles(agent), [], where)
      }
      rmSync(home, { recursive: true })
    }
})

for (const [part, name] of [
  ['job', 'jobs.sqlite'],
  ['topic', 'topics/topics.db'],
  ['mail', 'mail/mail.db'],
] as const)
  for (const mark of ['middle', 'ends'])
    test(`a ${part} that is damaged where it says "${mark}" is set aside, and the others go on`, async () => {
      const home = copyTo(join(root, `${part}-${mark}`))
      zeroPage(join(home, name), `${part}-${mark}`)
      await using agent = await start(home)
      assert.deepEqual(await reads[part](agent), ['first', 'last'])
      assert.deepEqual(
        (await troubles(agent)).map(({ state }) => state).filter((state) => state !== 'warning'),
        [],
      )
      assert.notDeepEqual(await troubles(agent), [])
      if (part !== 'job') return
      const job = await agent.jobs.get(ids[1] as string)
      assert.match((await job.status()).error ?? '', /damage in the keeper's file/)
      await assert.rejects(job.retry(), /destroyed the job's input/)
      await job.delete()
    })

test('backup and doctor name a damaged file, and a repair gives up nothing without --yes', async () => {
  await using ann = new Machine(root, 'ann')
  await ann.ok('init', 'ann')
  copyTo(ann.home)
  const jobs = join(ann.home, 'jobs.sqlite')
  zeroPage(jobs, 'job-ends')
  const damaged = readFileSync(jobs)
  for (const words of [['backup', join(root, 'backup')], ['doctor'], ['repair']]) {
    const { code, stdout, stderr } = await ann.run(...words)
    assert.notEqual(code, 0)
    assert.match(stdout + stderr, /jobs\.sqlite.*is damaged[\s\S]*myelin repair/)
  }
  assert.ok(readFileSync(jobs).equals(damaged) && !existsSync(join(root, 'backup')))
  {
    await using _running = await start(ann.home)
    assert.match((await ann.run('repair', '--yes')).stderr, /stop the agent first/)
  }
  assert.match(await ann.ok('repair', '--yes'), /lost: 1 of the values in the table input/)
  assert.equal(findDamage(jobs), undefined)
  writeFileSync(join(ann.home, 'order-created'), '7')
  await ann.ok('backup', join(root, 'backup'))
  assert.deepEqual(
    filesIn(join(root, 'backup')).filter((name) => /-(?:created|damaged)$/.test(name)),
    ['order-created'],
  )
  await using agent = await start(ann.home)
  assert.deepEqual(await reads.job(agent), ['first', 'last'])
})

test('backup and doctor also read keys, deeper files and the log of a cluster', async () => {
  await using eva = new Machine(root, 'eva')
  await eva.ok('init', 'eva')
  {
    await using agent = await createAgent({
      home: copyTo(eva.home),
      keys: { postQuantum: 'ml-dsa-65' },
      logger: silentLogger,
    })
    await agent.cluster.start([agent.id])
    for (const key of ['a', 'b', 'c']) await agent.cluster.put(key, Buffer.from(long(key)))
  }
  await eva.ok('backup', join(root, 'sound'))
  const named = (start: string) => filesIn(eva.home).find((name) => name.startsWith(start)) ?? start
  for (const name of [
    'vault.key',
    'keys/',
    'topics/retained.json',
    'cluster/log-',
    'cluster/snap',
  ].map(named)) {
    const whole = readFileSync(join(eva.home, name))
    writeFileSync(join(eva.home, name), Buffer.from(whole).fill(0, 0, Math.min(20, whole.length)))
    for (const words of [['backup', join(root, 'unsound')], ['doctor']]) {
      const { code, stdout, stderr } = await eva.run(...words)
      assert.notEqual(code, 0, name)
      assert.match(stdout + stderr, new RegExp(`${name},? (?:which )?is damaged`))
    }
    writeFileSync(join(eva.home, name), whole)
  }
})

test('doctor names a lost or foreign identity key and a later format', async () => {
  await using fay = new Machine(root, 'fay')
  await fay.ok('init', 'fay')
  const cases = [
    ['agent.key', undefined, /agent.key is gone; restore a backup/],
    ['agent.key', '\u0001encrypted', /agent.key is damaged/],
    ['myelin-format.json', '{"version":3}', /a newer Myelin/],
  ] as const
  for (const [name, text, says] of cases) {
    const file = join(copyTo(fay.home), name)
    if (text === undefined) rmSync(file)
    else writeFileSync(file, text)
    const { code, stdout } = await fay.run('doctor')
    assert.notEqual(code, 0, name)
    assert.match(stdout, says)
  }
})

test('after a repair of an emptied trust store, peers are held back until the owner confirms', async () => {
  await using bob = new Machine(root, 'bob')
  await bob.ok('init', 'bob')
  writeFileSync(join(copyTo(bob.home), 'home.db'), '')
  await assert.rejects(start(bob.home), /home\.db is damaged: the file has been emptied/)
  assert.match(await bob.ok('repair', '--yes'), /admitted again.*restore --done/)
  assert.ok(existsSync(join(bob.home, 'restore-holds', 'peers')))
  assert.match((await bob.run('doctor')).stdout, /myelin restore --done/)
  await bob.ok('restore', '--done')
  await using agent = await start(bob.home)
  await until(async () => assert.deepEqual(await reads.mail(agent), values('mail')))
})

test('a deleted database does not read as empty, and no cursor is given again after its repair', async () => {
  await using cem = new Machine(root, 'cem')
  await cem.ok('init', 'cem')
  copyTo(cem.home)
  for (const name of ['jobs.sqlite', 'mail/mail.db', 'topics/topics.db'])
    rmSync(join(cem.home, name))
  for (const words of [['job', 'list'], ['inbox'], ['outbox'], ['dead-letters']])
    assert.match((await cem.run(...words)).stderr, /the file is gone/, words.join(' '))
  {
    await using agent = await createAgent({ home: cem.home, control: true, logger: silentLogger })
    await assert.rejects(reads.mail(agent), /the file is gone/)
    await using attached = await attachAgent({ home: cem.home })
    using reader = attached.mail.inbox()
    await assert.rejects(reader.next({ timeoutMs: 1000 }), /the file is gone/)
  }
  await cem.ok('repair', '--yes')
  await using agent = await start(cem.home)
  await agent.topics.publish('news', 'anew', { type: 'json' })
  using reader = await agent.topics.inbox('news')
  assert.ok(Number((await reader.next())?.cursor) > 3)
})

test('the export of a vault that has lost entries fails', async () => {
  await using dia = new Machine(root, 'dia')
  await dia.ok('init', 'dia')
  const name = databasesIn(copyTo(dia.home)).find((one) => one.startsWith('vaults/')) as string
  {
    using database = new DatabaseSync(join(dia.home, name))
    database.exec(
      'UPDATE batch SET content = zeroblob(9) WHERE length(content) > 9000; DELETE FROM key_page',
    )
  }
  await dia.ok('repair', '--yes')
  const { code, stdout, stderr } = await dia.run('vault', 'export', 'shop')
  assert.notEqual(code, 0)
  assert.match(stdout, /"first"/)
  assert.match(stderr, /damaged.*myelin vault check/)
})

test('a damaged entry of a vault fails until it is written again, and the others go on', async () => {
  const home = copyTo(join(root, 'entry'))
  const file = join(home, databasesIn(home).find((name) => name.startsWith('vaults/')) as string)
  const whole = readFileSync(file)
  const pageBytes = whole.readUInt16BE(16)
  // Its content is encrypted. A page of a long value begins with the number of the next one.
  const pages = Array.from({ length: whole.length / pageBytes }, (_, page) => page * pageBytes)
  const ofValue = pages.filter((at) => whole[at] === 0 && whole[at + 100] !== 0).slice(-2)
  assert.equal(ofValue.length, 2)
  for (const at of ofValue) {
    copyTo(home)
    zeroPage(file, at)
    await using agent = await start(home)
    const vault = await agent.vault.get('shop')
    await until(async () => {
      assert.throws(() => vault.get('key 1'), /the entry is damaged/)
      assert.equal(vault.get('key 2'), 'last')
    })
    assert.notDeepEqual(await troubles(agent), [])
    await vault.set('key 1', 'anew')
    assert.deepEqual(await reads.vault(agent), ['first', 'anew', 'last'])
  }
})

test('an open vault and the loops over it and a topic go on after their files could not be written', async () => {
  const home = copyTo(join(root, 'reopened'))
  await using agent = await start(home)
  const vault = await agent.vault.get('shop')
  const seen = new Set<unknown>()
  const loops = [
    Array.fromAsync(vault.changes(), ({ key }) => seen.add(key)),
    Array.fromAsync(await agent.topics.inbox('news'), ({ payload }) => seen.add(payload)),
  ]
  const files = databasesIn(home).filter((name) => /^(?:vaults|topics)/.test(name))
  const write = (word: string) => [
    vault.set(`key ${word}`, 1),
    agent.topics.publish('news', word, { type: 'json' }),
  ]
  for (const name of files) renameSync(join(home, name), join(home, `${name}.away`))
  await Promise.all(
    write('lost').map((one) => assert.rejects(one, /deleted, moved or replaced|is gone/)),
  )
  for (const name of files) renameSync(join(home, `${name}.away`), join(home, name))
  await until(() => Promise.all(write('later')))
  await until(async () => assert.ok(seen.has('key later') && seen.has('later')))
  assert.deepEqual([vault.get('key 0'), await troubles(agent)], ['first', []])
  await agent.close()
  await Promise.all(loops)
})
