// The manual can be searched, and its links survive the way into the package and the site.

import assert from 'node:assert/strict'
import { globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { type TestContext, test } from 'node:test'
import { firstParagraphOf } from '../docs/manual.ts'
import { layManual, withInstalledPaths } from '../docs/packed-manual.ts'
import { searchTerms } from '../docs/search-terms.ts'
import { deadLinks } from '../site/dead-links.ts'

const root = resolve(import.meta.dirname, '../..')

function folderWith(t: TestContext, files: Readonly<Record<string, string>>): string {
  const folder = mkdtempSync(join(tmpdir(), 'myelin-manual-'))
  t.after(() => rmSync(folder, { recursive: true }))
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true })
    writeFileSync(join(folder, path), text)
  }
  return folder
}

test('each search term stands in the title, a heading or the first paragraph of its page', () => {
  const says = (page: string, term: string): boolean => {
    const text = readFileSync(join(root, page), 'utf8')
    const headings = text.replace(/^```[\s\S]*?^```/gm, '').match(/^#+ .*/gm) ?? []
    return [...headings, firstParagraphOf(text)]
      .join('\n')
      .toLowerCase()
      .includes(term.toLowerCase())
  }
  const lacking = Object.entries(searchTerms).filter(
    ([term, pages]) => !pages.some((page) => says(page, term)),
  )
  assert.deepEqual(lacking, [])
})

test('the package gets the pages that the README leads to, and names source files instead of linking to them', (t) => {
  const from = folderWith(t, {
    'README.md': '[an example](examples/one/), ![a picture](docs/one.png), `[code](none.md)`',
    'docs/one.png': 'picture',
    'examples/one/README.md':
      '[`one.ts`](one.ts), [the program](one.ts), [back](../../README.md#top)',
    'examples/one/one.ts': '',
  })
  const to = folderWith(t, {})
  layManual(from, to)
  const text = (path: string): string => readFileSync(join(to, path), 'utf8')
  assert.equal(
    text('README.md'),
    '[an example](examples/one/README.md), ![a picture](docs/one.png), `[code](none.md)`',
  )
  assert.equal(text('docs/one.png'), 'picture')
  assert.equal(
    text('examples/one/README.md'),
    '`examples/one/one.ts`, the program (`examples/one/one.ts` in the repository), [back](../../README.md#top)',
  )
  writeFileSync(join(from, 'README.md'), '[gone](gone.md)')
  assert.throws(() => layManual(from, to), /README.md links to gone.md: no such file/)
})

test('the package names specifications and design notes, and has neither them nor the pages that only they lead to', (t) => {
  const from = folderWith(t, {
    'README.md': '[the frames](spec/frames.md#sizes), [the reasons](design/decisions/README.md)',
    'spec/frames.md': '[the lab](../lab/README.md)',
    'design/decisions/README.md': '',
    'lab/README.md': '',
  })
  const to = folderWith(t, {})
  layManual(from, to)
  assert.deepEqual(globSync('**/*.md', { cwd: to }), ['README.md'])
  assert.equal(
    readFileSync(join(to, 'README.md'), 'utf8'),
    'the frames (`spec/frames.md` in the repository), the reasons (`design/decisions/README.md` in the repository)',
  )
  assert.equal(
    withInstalledPaths('/** See docs/guides/jobs/queues.md and spec/frames.md. */'),
    "/** See node_modules/myelin/docs/guides/jobs/queues.md and the repository's spec/frames.md. */",
  )
})

test('a link of the site to a missing page, heading or picture is found', (t) => {
  const site = folderWith(t, {
    'index.html':
      '<a href="./docs/#here"></a><a href="docs/#gone"></a><a href="https://example.org/"></a>',
    'docs/index.html': '<h2 id="here"><a href="../gone.html"></a><img alt="" src="/gone.png"></h2>',
    'llms.txt': '- [Gone](gone.md)',
  })
  assert.deepEqual([...deadLinks(site)].sort(), [
    '/docs/index.html links to ../gone.html: no such file',
    '/docs/index.html links to /gone.png: no such file',
    '/index.html links to docs/#gone: no such heading',
    '/llms.txt links to gone.md: no such file',
  ])
})
