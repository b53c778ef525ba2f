// Lays the manual into the package, so that the links of its README and the pages that comments cite lead somewhere, also offline.

import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { isFolder, isOfManual, linkFrom, mention, readManual, withLinks } from './manual.ts'

/** Pages, pictures and lists go with it. A link to source code, spec/ or design/ becomes the path of that file in the repository. */
export function layManual(root: string, target: string): void {
  const placeOf = (path: string): string => {
    mkdirSync(dirname(join(target, path)), { recursive: true })
    return join(target, path)
  }
  for (const [page, text] of readManual(root, { hasBackground: false })) {
    const packed = withLinks({ root, page, text }, (link) => {
      const { path } = link
      if (!isOfManual(link) || isFolder(root, path)) return mention(link)
      if (!path.endsWith('.md')) copyFileSync(join(root, path), placeOf(path))
      return linkFrom(page, link)
    })
    writeFileSync(placeOf(page), packed)
  }
}

/** Comments cite pages from the root of the repository. In an editor, the reader needs the path from the own project. */
export function withInstalledPaths(declarations: string): string {
  const cited = /(?<![\w/.-])(?:docs\/[\w/-]+|ARCHITECTURE|CHANGELOG|SECURITY|THREAT_MODEL)\.md/g
  const leftOut = /(?<![\w/.-])(?:spec|design)\/[\w/-]+\.md/g
  return declarations.replace(/\/\*\*[\s\S]*?\*\//g, (comment) =>
    comment.replace(cited, 'node_modules/myelin/$&').replace(leftOut, "the repository's $&"),
  )
}
