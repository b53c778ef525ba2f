// The manual as the site and the package carry it: README.md, the pages under docs/, and every page that those link to.
// Only the site has the background, which is spec/ and design/.

import { existsSync, globSync, readFileSync, statSync } from 'node:fs'
import { join, posix, sep } from 'node:path'

export interface Link {
  readonly label: string
  /** From the root of the repository. A folder with a README.md stands for that page. */
  readonly path: string
  /** With its `#`, or empty. */
  readonly anchor: string
  readonly isImage: boolean
}

/** Code, in which nothing is a link, or a link. Its label may hold code and one image. */
const codeOrLink =
  /^ *(`{3,})[\s\S]*?^ *\1|(!?)\[((?:`[^`\n]*`|!\[[^\]]*\]\([^)]*\)|[^[\]`])*)\]\(([^)#\s]*)(#[^)\s]*)?\)|`[^`\n]*`/gm

/** The text of each page, by its path from the root. */
export function readManual(
  root: string,
  { hasBackground }: { readonly hasBackground: boolean },
): Map<string, string> {
  const isWanted = (path: string): boolean => hasBackground || !isBackground(path)
  const found = globSync('{docs,spec,design}/**/*.md', { cwd: root })
  const own = found.map((path) => path.replaceAll(sep, '/')).filter(isWanted)
  const paths = new Set(['README.md', ...own.sort()])
  const pages = new Map<string, string>()
  // A set also visits what is added meanwhile.
  for (const page of paths) {
    const text = readFileSync(join(root, page), 'utf8')
    pages.set(page, text)
    withLinks({ root, page, text }, ({ path }) => {
      if (path.endsWith('.md') && isWanted(path)) paths.add(path)
      return ''
    })
  }
  return pages
}

function isBackground(path: string): boolean {
  return /^(?:spec|design)\//.test(path)
}

/** Pages, pictures and lists that the package carries. It only mentions other targets of links, such as source code. */
export function isOfManual({ path, isImage }: Pick<Link, 'path' | 'isImage'>): boolean {
  if (isBackground(path)) return false
  return isImage || path === 'LICENSE' || path.startsWith('docs/') || path.endsWith('.md')
}

/**
 * Replaces each link to a file of the repository with what `rewrite` returns. Throws if a file of the manual is missing.
 * The builder of the container image has no tests, examples and background, so the links to those are left to check-docs.ts.
 */
export function withLinks(
  { root, page, text }: { readonly root: string; readonly page: string; readonly text: string },
  rewrite: (link: Link) => string,
): string {
  return text.replace(codeOrLink, (whole, _fence, bang, label, target, anchor = '') => {
    if (target === undefined || target === '' || /^[a-z]+:/.test(target)) return whole
    const named = posix.join(posix.dirname(page), target).replace(/\/$/, '')
    const isImage = bang === '!'
    if (isOfManual({ path: named, isImage }) && !existsSync(join(root, named)))
      throw new Error(`${page} links to ${target}: no such file`)
    const readme = posix.join(named, 'README.md')
    const path = existsSync(join(root, readme)) ? readme : named
    return rewrite({ label, path, anchor, isImage })
  })
}

/** The link in Markdown, as it is written on a page. */
export function linkFrom(page: string, { label, path, anchor, isImage }: Link): string {
  return `${isImage ? '!' : ''}[${label}](${posix.relative(posix.dirname(page), path)}${anchor})`
}

/** In place of a link to a file that the reader does not have. */
export function mention({ label, path }: Link): string {
  const isNamed = path.endsWith(label.replaceAll('`', '').replace(/\/$/, ''))
  return isNamed ? `\`${path}\`` : `${label} (\`${path}\` in the repository)`
}

export function isFolder(root: string, path: string): boolean {
  return statSync(join(root, path)).isDirectory()
}

export function titleOf(text: string): string {
  return /^# (.+)$/m.exec(text)?.[1]?.replaceAll('`', '') ?? ''
}

/** The first paragraph, in one line and without the targets of its links. */
export function firstParagraphOf(text: string): string {
  const blocks = text.replace(/<!--[\s\S]*?-->|^```[\s\S]*?^```/gm, '').split(/\n{2,}/)
  const paragraph = blocks.find((block) => /^(?![#|!-]|\d+\. )\S/.test(block.trim())) ?? ''
  return paragraph
    .replace(/\[([^\]]*)\]\([^)]*\)/g, '$1')
    .replace(/\s+/g, ' ')
    .trim()
}
