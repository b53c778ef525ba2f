import assert from 'node:assert/strict'
import { symlinkSync } from 'node:fs'
import { posix } from 'node:path'
import { type TestContext, test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { openAgent } from '@myelin/fixtures/assistants/assistants-scene'
import * as fc from 'fast-check'
import { openRepositories, takes } from './repositories.ts'

const files = [
  'package.json',
  'src/package.json',
  'src/api/cart.ts',
  'src/api/care.ts',
  'src/db/caf\u00e9.ts',
  'src/[id]/page.tsx',
  'docs/my notes, old.md',
]
const globs = [
  'src',
  'src/api',
  'src/{api,db}/**',
  'src/api/car?.ts',
  'src/**/*.ts',
  'src/[a-d]*/*',
  'src/api/car[et].ts',
]

async function openShop(t: TestContext) {
  const repositories = openRepositories(t)
  const { at, create, git } = repositories
  create('shop', files)
  git('shop', 'worktree', 'add', '--quiet', at('fix'))
  symlinkSync(at('shop'), at('link'))
  symlinkSync('src', at('shop/source'))
  const agent = await openAgent(t, { name: 'laptop' })
  const join = (folder: string) => agent.assistants.join({ client: 'kit', folder: at(folder) })
  return { ...repositories, agent, join }
}

test('no two exclusive leases cover one file, however the paths are spelled', {
  tags: ['slow'],
}, async (t) => {
  const { agent, at, join } = await openShop(t)
  const folders = ['shop', 'shop/src', 'fix', 'link/src/api']
  const assistants = await Promise.all(folders.map(join))
  const inside = (i: number) => (folders[i] ?? '').replace(/^[^/]*\/?/, '')
  const starts: readonly ((path: string, i: number) => string)[] = [
    (path) => path,
    (path, i) => posix.relative(`/${inside(i)}`, `/${path}`) || '.',
    (path, i) => `./${posix.relative(`/${inside(i)}`, `/${path}`)}`,
    (path) => at(`shop/${path}`),
    (path) => at(`fix/${path}`),
    (path) => at(`link/${path.replace(/^src/, 'source')}`),
    (path) => `${at('shop')}/docs/..//${path}`,
    (path) => pathToFileURL(at(`shop/${path}`)).href,
  ]
  const twists: readonly ((text: string, isFile: boolean) => string)[] = [
    (text) => text,
    (text) => text.normalize('NFD'),
    (text) => (text.startsWith('file:') ? text : text.replaceAll('/', '\\')),
    (text) => text.replace(/[^/]*$/, (last) => last.toUpperCase()),
    (text, isFile) => (isFile ? `${text}:12:5` : `${text}/`),
    (text) => ` "${text}" `,
  ]
  const wish = fc.record({
    who: fc.nat(folders.length - 1),
    meant: fc.constantFrom(...files, ...globs),
    start: fc.constantFrom(...starts),
    twist: fc.constantFrom(...twists),
  })
  let granted = 0
  const property = fc.property(fc.array(wish, { minLength: 3, maxLength: 5 }), async (wishes) => {
    const holders = new Map<string, number>()
    try {
      for (const { who, meant, start, twist } of wishes) {
        const text = twist(start(meant, who), files.includes(meant))
        const assistant = assistants[who] as (typeof assistants)[number]
        // A name with a comma is known for one path only while it is spelled as on the disk.
        const isHeld = await takes(assistant, text).catch((error) => {
          if (!meant.includes(', ')) throw error
        })
        if (!isHeld) continue
        granted += 1
        const isMeant = (file: string) =>
          file === meant || posix.matchesGlob(file, meant) || posix.matchesGlob(file, `${meant}/**`)
        for (const file of files.filter(isMeant)) {
          assert.equal(holders.get(file) ?? who, who, `${text} covers ${file}`)
          holders.set(file, who)
        }
      }
    } finally {
      const human = await agent.assistants.human()
      for (const lease of (await human.overview()).leases) await human.endLease(lease)
    }
  })
  await fc.assert(property, { seed: 7, numRuns: 40 })
  assert.ok(granted > 60)
})

test('a lease shows its path from the top, and names stay what they are', async (t) => {
  const { at, join } = await openShop(t)
  const [top, inner] = [await join('shop'), await join('shop/src')]
  for (const [assistant, written, expected] of [
    [top, '/src/api/', 'src/api'],
    [top, '@src/api/cart.ts#L3-L9', 'src/api/cart.ts'],
    [top, 'src/\\[id\\]/page.tsx', 'src/[id]/page.tsx'],
    [top, 'src/{api, db}/**', 'src/{api/**,db/**}'],
    [top, 'src/{api,db}/**', 'src/{api,db}/**'],
    [top, 'src/**.ts', 'src/**/*.ts'],
    [top, 'docs/new notes.md', 'docs/new notes.md'],
    [top, 'source', '{src,source}'],
    [top, at('fix'), '**'],
    [inner, 'api/cart.ts', 'src/api/cart.ts'],
    [inner, 'src/api/new.ts', 'src/api/new.ts'],
    [inner, 'package.json', '{package.json,src/package.json}'],
    [inner, '.', 'src'],
    [inner, 'deploy', 'deploy'],
    [inner, 'port:3000', 'port:3000'],
    [inner, 'staging database', 'staging database'],
  ] as const) {
    const { leases } = await assistant.lease({ pattern: written, forMs: 60_000 })
    assert.equal(leases[0]?.pattern, expected, written)
    await assistant.release(written)
    assert.deepEqual((await assistant.leases()).leases, [], written)
  }
})

test('a path that is not understood, or lies outside of the project, is refused', async (t) => {
  const { at, create, join } = await openShop(t)
  create('blog')
  const assistant = await join('shop')
  for (const [written, problem] of [
    [at('blog/README.md'), /outside of the project shop/],
    ['../blog', /outside/],
    ['~/nothing/of/shop', /outside/],
    ['C:\\Users\\anna\\shop\\a.ts', /outside/],
    ['/Users/anna/shop/a.ts', /outside/],
    ['src/api/cart.ts, src/api/care.ts', /several paths/],
    ['src/api/cart.ts src/api/care.ts', /several paths/],
    ['src docs', /several paths/],
    ['["a.ts"]', /several paths/],
    ['https://example.org/shop/a.ts', /URL/],
    ['!src/api', /negation/],
    ['src/@(api|db)', /group/],
    ['src/{api', /braces/],
    ['v{1..3}.md', /range/],
    ['$PWD/src', /variable/],
    ['src/**/../a.ts', /\.\. after/],
    ['src/.../cart.ts', /leaves out/],
    ['{a,b}'.repeat(5), /alternatives/],
    [' ', /empty/],
  ] as const)
    await assert.rejects(
      takes(assistant, written),
      { code: 'ASSISTANT_LEASE', message: problem },
      written,
    )
})

test('a lease is given back by the same words after its file was created', async (t) => {
  const { join, put } = await openShop(t)
  const inner = await join('shop/src')
  await takes(inner, 'new.ts')
  put('shop/src/new.ts')
  await inner.release('new.ts')
  assert.deepEqual((await inner.leases()).leases, [])
})
