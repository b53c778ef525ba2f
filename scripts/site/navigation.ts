// The sidebar and llms.txt, from the folders and titles of the pages. Within a folder, pages stand in the order in which the index
// of the manual first links to them.

import { posix } from 'node:path'
import { levels } from '../api/stability.ts'
import { firstParagraphOf, titleOf } from '../docs/manual.ts'
import { apiFolder, isApiPage, sourceFolder } from './pages.ts'

type Pages = ReadonlyMap<string, string>

interface Entry {
  readonly path: string
  readonly title: string
}

interface Section {
  readonly title: string
  readonly entries: readonly Entry[]
  /** What a newcomer does not need at first. */
  readonly isFolded: boolean
}

const index = 'docs/index.md'
const openFolders = ['start', 'guides', 'concepts', 'operations']

/** For the theme of VitePress. */
export function navigationOf(pages: Pages): unknown {
  const link = (path: string): string => `/${path.replace(/(?:index)?\.md$/, '')}`
  const sidebar = sectionsOf(pages).map(({ title, entries, isFolded }) => ({
    text: title,
    collapsed: isFolded,
    items: entries.map(({ path, title }) => ({ text: shortened(title), link: link(path) })),
  }))
  const nav = [
    { text: 'Manual', link: link(index) },
    { text: 'API', link: link(`${apiFolder}/myelin.md`) },
    { text: 'Changelog', link: link('CHANGELOG.md') },
  ]
  return { nav, sidebar }
}

/** In the format of llmstxt.org. Its links lead to the Markdown of the pages, which lies beside their HTML. */
export function llmsText(pages: Pages): string {
  const line = ({ path, title }: Entry): string => {
    const about = firstParagraphOf(pages.get(path) ?? '').split(/(?<=\.) /, 1)[0]
    return `- [${title}](${path})${about ? `: ${about}` : ''}`
  }
  const sections = sectionsOf(pages).map(
    ({ title, entries }) => `## ${title}\n\n${entries.map(line).join('\n')}`,
  )
  const summary = firstParagraphOf(pages.get('index.md') ?? '')
  return `${['# Myelin', `> ${summary}`, ...sections].join('\n\n')}\n`
}

/** Without what a title adds for the search, behind a colon or in brackets. */
function shortened(title: string): string {
  return title.replace(/(?::| \().*/, '')
}

function sectionsOf(pages: Pages): Section[] {
  const linked = [...(pages.get(index) ?? '').matchAll(/\]\(([^)#]+)/g)].map(([, target = '']) =>
    posix.join('docs', target),
  )
  const rankOf = (path: string): number => {
    if (path === 'index.md') return -2
    if (/^(?:docs|spec|design)\/(?:\w+\/)?index\.md$/.test(path)) return -1
    return linked.includes(path) ? linked.indexOf(path) : linked.length
  }
  const entries = [...pages]
    .map(([path, text]) => ({ path, title: titleOf(text) || path }))
    .filter(({ path }) => !path.startsWith(`${sourceFolder}/`))
    .sort(
      (one, other) =>
        rankOf(one.path) - rankOf(other.path) || one.path.localeCompare(other.path, 'en'),
    )
  const manual = entries.filter(({ path }) => !path.startsWith(`${apiFolder}/`))
  const folders = Map.groupBy(manual, ({ path }) => folderOf(path))
  const folderSection = (folder: string): Section => ({
    title: folder.replace(/^./, (letter) => letter.toUpperCase()),
    entries: folders.get(folder) ?? [],
    isFolded: !openFolders.includes(folder),
  })
  const first = [...openFolders, 'reference']
  const api = levels.map((level) => ({
    title: `API: ${level}`,
    entries: entries
      .filter(({ path, title }) => isApiPage(path, title, level))
      .sort((one, other) => one.title.localeCompare(other.title, 'en')),
    isFolded: true,
  }))
  const rest = [...folders.keys()]
    .filter((folder) => !first.includes(folder))
    .sort((one, other) => one.localeCompare(other, 'en'))
  return [...first.map(folderSection), ...api, ...rest.map(folderSection)]
}

function folderOf(path: string): string {
  if (path === 'index.md' || path === index) return 'start'
  const [first = '', second = '', third] = path.split('/')
  if ((first === 'docs' || first === 'design') && third !== undefined) return second
  const named: Readonly<Record<string, string>> = {
    apps: 'reference',
    deploy: 'operations',
    examples: 'examples',
    features: 'packages',
    integrations: 'packages',
    runtime: 'packages',
    packages: 'packages',
    sdks: 'SDKs',
    spec: 'specifications',
  }
  return named[first] ?? 'project'
}
