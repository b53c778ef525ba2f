// The errors of an agent in a page. The other packages throw their own.

import { MyelinError } from '@myelin/base'
import { MessageTypes } from '@myelin/wire'

/** The codes of `BrowserError`. */
export type BrowserErrorCode =
  /** A join token cannot be read or has expired, or a site has given none. */
  | 'BROWSER_JOIN'
  /** The home's database cannot be used, another tab has the home and cannot share this, or that tab has gone. */
  | 'BROWSER_HOME'
  /** The browser or the page lacks something that an agent needs. */
  | 'BROWSER_UNSUPPORTED'

/** The codes of the errors of an agent inside an app. */
export type EmbeddedErrorCode =
  /** The home is open elsewhere, or its file cannot be read or written. */
  | 'EMBEDDED_HOME'
  /** The file of the home is not as an agent has written it. */
  | 'EMBEDDED_DAMAGED'
  /** The host lacks a function, its key does not fit, or an option is invalid. */
  | 'EMBEDDED_HOST'

/** An agent in a page could not be created, or could not join. Its `code` says why. */
export class BrowserError extends MyelinError<BrowserErrorCode> {}

/** Under a second URL, a page loads the main module again, with classes and ciphers of its own. */
export function requireOneCopy(types: MessageTypes): void {
  if (types instanceof MessageTypes) return
  const message =
    'the agent and its features come from two copies of Myelin; import createAgent from the browser.mjs in the folder of the features'
  throw new BrowserError('BROWSER_UNSUPPORTED', message, { kind: 'usage' })
}

export function holderGone(): BrowserError {
  const message =
    'the tab that ran the agent has gone, and another takes over; repeat the call if that does no harm'
  return new BrowserError('BROWSER_HOME', message, { kind: 'recoverable', reason: 'holder_gone' })
}

export function holderOnly(what: string): BrowserError {
  const message = `${what} works only in the tab that runs the agent; do without it, or close the other tabs`
  return new BrowserError('BROWSER_HOME', message, { kind: 'usage', reason: 'not_holder' })
}
