// Opens a page in the browser of the person, if there is one.

import { spawn } from 'node:child_process'

const openers: Readonly<Partial<Record<NodeJS.Platform, readonly [string, ...string[]]>>> = {
  darwin: ['open'],
  // `start` belongs to the shell, which would read the & of a link as the end of a command.
  win32: ['rundll32', 'url.dll,FileProtocolHandler'],
}

/** Does not wait, and does nothing if there is no browser: the person also sees the link. */
export function openBrowser(url: string): void {
  const [program, ...words] = openers[process.platform] ?? ['xdg-open']
  const child = spawn(program, [...words, url], { detached: true, stdio: 'ignore' })
  child.once('error', () => {})
  child.unref()
}
