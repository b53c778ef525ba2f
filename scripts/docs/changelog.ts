// Keeps the changelog to what a user has to know: upgrade steps, security, lost data, and one line for each feature.

export const changelogWordsMax = 3500

const sections = ['Upgrade steps', 'Security', 'Lost data and wrong results', 'Added']

/** Words are counted as `wc -w` counts them. */
export function* changelogFaults(text: string): Generator<string> {
  const words = text.match(/\S+/g)?.length ?? 0
  if (words > changelogWordsMax)
    yield `CHANGELOG.md has ${words} words, and may have ${changelogWordsMax}: leave details to the manual and the commits`
  for (const [, title = ''] of text.matchAll(/^### (.*)/gm))
    if (!sections.includes(title))
      yield `CHANGELOG.md has a section "${title}": use one of ${sections.join(', ')}`
}
