// Gathers what the site shows: the manual, an API page for each entry point, and the source files to which the manual links.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import { entryPoints, exportedNames } from '../api/entry-points.ts'
import { guideNames } from '../api/guide-names.ts'
import { type Outline, outlineOf } from '../api/outline.ts'
import { PageWriter } from '../api/page.ts'
import { markOf } from '../api/stability.ts'
import { isFolder, linkFrom, readManual, withLinks } from '../docs/manual.ts'

export interface Content {
  /** Markdown, by its path in the site. */
  readonly pages: ReadonlyMap<string, string>
  /** Pictures and lists, which have the same path in the site as in the repository. */
  readonly files: ReadonlySet<string>
}

export const apiFolder = 'docs/reference/api'
export const sourceFolder = 'source'

const stabilityPage = 'docs/reference/stability.md'
const languages = /^(?:c|go|java|js|json|py|rs|sh|toml|ts|yaml|yml)$/

export function gatherContent(root: string): Content {
  const pages = new Map<string, string>()
  const files = new Set<string>()
  const outline = outlineOf(root)
  requireAllNames(root, outline)
  const apiPages = new Map(outline.pages.map(({ name, file }) => [name, `${apiFolder}/${file}`]))
  const manual = readManual(root, { hasBackground: true })
  for (const [page, text] of manual) {
    const linked = withLinks({ root, page, text }, (link) => {
      const { path, isImage } = link
      if (path.endsWith('.md')) return linkFrom(page, { ...link, path: sitePathOf(path) })
      if (isImage || path.endsWith('.txt')) {
        files.add(path)
        return linkFrom(page, link)
      }
      const shown = `${sourceFolder}/${path.replaceAll('.', '-')}.md`
      pages.set(shown, sourcePage(root, path))
      return linkFrom(page, { ...link, path: shown, anchor: '' })
    })
    pages.set(sitePathOf(page), page === stabilityPage ? withApiLinks(linked, apiPages) : linked)
  }
  const used = guideNames(manual)
  const writer = new PageWriter(outline, join(root, 'docs/reference/errors.md'))
  for (const page of outline.pages)
    pages.set(`${apiFolder}/${page.file}`, writer.write(page, used.get(page.name) ?? []))
  return { pages, files }
}

/** Whether it is the API page of an entry point with this stability. */
export function isApiPage(path: string, title: string, stability: string): boolean {
  return path.startsWith(`${apiFolder}/`) && markOf(title).stability === stability
}

/** The pages come from the declaration files, and the list of exports from the sources. Both have to agree. */
function requireAllNames(root: string, { pages }: Outline): void {
  for (const { name: entry, source } of entryPoints(root)) {
    const page = pages.find(({ name }) => name === entry)
    const found = [
      ...(page?.items ?? []).map(({ name }) => name),
      ...(page?.foreign.values() ?? []),
    ].flat()
    const exported = exportedNames(join(root, source)).map(({ name }) => name)
    assert.deepEqual(found.sort(), exported, `the API page of ${entry}`)
  }
}

function sitePathOf(page: string): string {
  return page.replace(/README\.md$/, 'index.md')
}

/** The repository has no API pages, so only the site can link the entry points to them. */
function withApiLinks(text: string, apiPages: ReadonlyMap<string, string>): string {
  return text.replace(/(?<=^\| )`(myelin[\w/-]*)`/gm, (label, entry: string) => {
    const path = apiPages.get(entry)
    return path ? linkFrom(stabilityPage, { label, path, anchor: '', isImage: false }) : label
  })
}

/** A file with its text, or a folder with the names of its files. */
function sourcePage(root: string, path: string): string {
  const extension = posix.extname(path).slice(1)
  const language = languages.test(extension) ? extension : 'text'
  const [kind, text] = isFolder(root, path)
    ? ['folder', execFileSync('git', ['ls-files'], { cwd: join(root, path), encoding: 'utf8' })]
    : ['file', readFileSync(join(root, path), 'utf8')]
  const fence = '`'.repeat(8)
  const about = `This is the ${kind} \`${path}\` of the repository.`
  return `# ${posix.basename(path)}\n\n${about}\n\n${fence}${language}\n${text.trimEnd()}\n${fence}\n`
}
