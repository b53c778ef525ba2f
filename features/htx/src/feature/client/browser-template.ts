// The browser that an agent resembles: a known one by its name, or one from a file.

import { readFile } from 'node:fs/promises'
import { describeError } from '@myelin/base'
import { NodeError } from '@myelin/feature'
import type { HelloTemplate } from '../../tls/hello/template.ts'
import { decodeTemplate } from '../../tls/hello/template-file.ts'
import {
  chromiumTemplate,
  currentChromium,
  stableMinusTwo,
} from '../../tls/templates/chromium-versions.ts'
import type { BrowserName } from '../settings.ts'

/** Returns undefined if connections are those of Node.js. */
export function browserTemplate(name: BrowserName): HelloTemplate | undefined {
  if (name === 'none') return undefined
  if (name === 'chromium') return chromiumTemplate(currentChromium)
  if (name === 'chromium-n2') return chromiumTemplate(stableMinusTwo(currentChromium))
  return chromiumTemplate({ major: Number(name.slice('chromium-'.length)) })
}

/** Throws `NODE_CONFIGURATION` if the file is no template. */
export async function readTemplate(path: string): Promise<HelloTemplate> {
  const refuse = (reason: string, cause?: unknown) => {
    const message = `htx.templateFile ${path} ${reason}; write it with: myelin fingerprint --template`
    return new NodeError('NODE_CONFIGURATION', message, { kind: 'usage', cause })
  }
  const text = await readFile(path, 'utf8').catch((cause: unknown) => {
    throw refuse(`cannot be read (${describeError(cause)})`, cause)
  })
  const template = decodeTemplate(text)
  if (template.ok) return template.value
  throw refuse(`is no template (${template.fault})`)
}
