// Checks that a reader can get the code that each table of figures was measured on.

/** The figures that users compare with each other. Each table of these pages has the same commit. */
const headlinePages: readonly string[] = ['README.md', 'design/evidence/performance.md']
const originLine = /^(?:Unknown commit|No run is kept|Commits? [0-9a-f]{8}\b)[^,.\n]*/gm
const commitId = /\b[0-9a-f]{8}\b/g

/** Takes the text of each page by its path, and yields what is wrong. */
export function* checkOrigins(pages: ReadonlyMap<string, string>): Generator<string> {
  for (const [page, text] of pages)
    for (const origin of text.match(originLine) ?? [])
      if (!origin.startsWith('Commit') || origin.includes('uncommitted'))
        yield `${page} has a table that names no committed code ("${origin}"): run npm run lab -- bench-keep NAME`
  const commits = new Set(headlinePages.flatMap((page) => measuredCommits(pages.get(page) ?? '')))
  if (commits.size > 1)
    yield `${headlinePages.join(' and ')} mix the commits ${[...commits].join(', ')}: run npm run lab -- bench-keep --performance`
}

/** The commits that a page names below its tables. */
export function measuredCommits(text: string): readonly string[] {
  return (text.match(originLine) ?? []).flatMap((origin) => origin.match(commitId) ?? [])
}
