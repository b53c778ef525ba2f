// Which template belongs to which version of Chromium.

import type { ChromeVersion, HelloTemplate } from '../hello/template.ts'
import { chromiumTemplates } from './chromium.ts'

/** The newest version whose messages are known. */
export const currentChromium: ChromeVersion = (chromiumTemplates.at(-1) as HelloTemplate).version

/**
 * Returns the release that came two versions before, as many people still have it. Browsers themselves name
 * only the first part of their version, and zeros after it.
 */
export function stableMinusTwo({ major }: Pick<ChromeVersion, 'major'>): ChromeVersion {
  return { major: major - 2, minor: 0, build: 0, patch: 0 }
}

/** Returns what the version sends, or undefined if it is older than all that are known. */
export function chromiumTemplate(
  version: Pick<ChromeVersion, 'major'> & Partial<ChromeVersion>,
): HelloTemplate | undefined {
  const { major, minor = 0, build = 0, patch = 0 } = version
  const template = chromiumTemplates.findLast(({ since }) => since <= major)
  if (template === undefined || template.version.major === major) return template
  return { ...template, version: { major, minor, build, patch } }
}
