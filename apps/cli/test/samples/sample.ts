// A block of code, with what its comments promise to the reader:
//
//   // prints: Hello, …          a line of the output, in order; … stands for anything
//   // reports: Error: a crash   the agent prints this exception of a handler to standard error
//   // Needs: the package mqtt   something that the package does not bring (needs.ts)
//   // Runs until you stop it.   it is stopped when it has printed its output
//   // This takes a few seconds. it runs in the full tier
//   // Fragment: REASON          it cannot run by itself, so it is only compiled
//
// The page can also state the output directly behind the block: "It prints `TEXT`", or "It prints …:" and a `text` block.

import { type Block, blocksOf, type Page } from './pages.ts'

export type Language = 'c' | 'go' | 'html' | 'java' | 'js' | 'python' | 'rust' | 'ts'

export interface Sample extends Block {
  readonly tag: Language
  /** `docs/concepts/mesh.md:7` */
  readonly place: string
  /** The name under which the page tells the reader to save it. */
  readonly file: string | undefined
  readonly isFragment: boolean
  readonly isService: boolean
  readonly isLong: boolean
  readonly needs: readonly string[]
  readonly output: readonly string[]
  readonly reports: readonly string[]
}

/** Whether the samples of a language are run here. The tests of each SDK run the program of its own page. */
export const isRun: Readonly<Record<Language, boolean>> = {
  c: false,
  go: false,
  html: false,
  java: false,
  js: true,
  python: true,
  rust: false,
  ts: true,
}

export function samplesOf(page: Page): Sample[] {
  return blocksOf(page).flatMap((block, at, blocks) => {
    if (!Object.hasOwn(isRun, block.tag)) return []
    const { code, line, before } = block
    const commented = [...code.matchAll(/(?:\/\/|#) prints: (.*)$/gm)].map(([, text = '']) => text)
    return {
      ...block,
      tag: block.tag as Language,
      place: `${page.path}:${line}`,
      file: /\bSave [^`]*`([\w.-]+)`[^`]*:\s*$/.exec(before)?.[1],
      isFragment: /^(?:\/\/|#) Fragment: \S/.test(code),
      isService: /^(?:\/\/|#) Runs until you stop it\.$/m.test(code),
      isLong: /^(?:\/\/|#) This takes a few seconds\.$/m.test(code),
      needs: [...code.matchAll(/^(?:\/\/|#) Needs: (.*)$/gm)].map(([, need = '']) => need),
      reports: [...code.matchAll(/\/\/ reports: (.*)$/gm)].map(([, text = '']) => text),
      output: commented.length > 0 ? commented : outputBehind(block, blocks[at + 1]),
    }
  })
}

/** Whether a program has printed what its page says, and nothing else. */
export function isStatedOutput({ output }: Sample, printed: string): boolean {
  const parts = output.join('\n').split('…')
  const pattern = parts.map((part) => part.replace(/[$()*+.?[\\\]^{|}]/g, '\\$&')).join('.+')
  return new RegExp(`^${pattern}$`, 's').test(printed.replace(/ +$/gm, '').trimEnd())
}

/** The JavaScript of a sample: for a web page its scripts, which get the package's module as `/myelin.mjs`. */
export function scriptOf({ tag, code }: Sample): string {
  if (tag !== 'html') return code
  return code
    .replace(/(?:^|<\/script>)[\s\S]*?(?:<script[^>]*>|$)/g, (markup) => markup.replace(/.+/g, ''))
    .replaceAll(`'/myelin.mjs'`, `'myelin/browser'`)
}

function outputBehind({ after }: Block, next: Block | undefined): string[] {
  const [paragraph = '', ...others] = after.trim().split('\n\n')
  const quoted = /\bIt prints `([^`]+)`/.exec(paragraph)?.[1]
  if (quoted !== undefined) return [quoted]
  const isAnnounced = /\bIt prints\b.*:$/s.test(paragraph) && others.length === 0
  return isAnnounced && next?.tag === 'text' ? next.code.trimEnd().split('\n') : []
}
