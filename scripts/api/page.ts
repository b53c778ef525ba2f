// Writes the page of an entry point: each exported name with its signature, its comment and its members.

import { readFileSync } from 'node:fs'
import type { Declaration, Module } from './declarations.ts'
import { basesOf, type Member, membersOf } from './members.ts'
import { type Item, keywordsOf, type Outline, type Page } from './outline.ts'
import { abridged, tidy, wrapped } from './signature.ts'
import { levels, markOf, promises, type Stability } from './stability.ts'
import type { Statement } from './statements.ts'
import { memberNameOf, StabilityTags } from './tags.ts'

/** Text of a page with the module in which its names have their meaning. */
type Passage = Pick<Member, 'text' | 'module' | 'comment'>

export class PageWriter {
  readonly #outline: Outline
  readonly #tags: StabilityTags
  /** The heading in the error reference for each code. */
  readonly #errors: ReadonlyMap<string, string>

  constructor(outline: Outline, errorsPage: string) {
    this.#outline = outline
    this.#tags = new StabilityTags(outline)
    this.#errors = errorHeadings(readFileSync(errorsPage, 'utf8'))
  }

  /** Its links are those of a page in docs/reference/api. It begins with the names in `used`. */
  write(page: Page, used: readonly string[]): string {
    const { stability } = markOf(page.name)
    const extent = stability === 'stable' ? ' in the names that are marked so' : ''
    const parts = [
      `# ${page.name}`,
      `This entry point is [${stability}](../stability.md)${extent}.`,
      this.#lead(page, used),
      this.#prose(page.introduction),
      ...levels.flatMap((level) => this.#section(page, level)),
      ...[...page.foreign].map(
        ([origin, names]) =>
          `It also exports from \`${origin}\`: ${names.map((name) => `\`${name}\``).join(', ')}.`,
      ),
    ]
    return `${parts.filter((part) => part !== '').join('\n\n')}\n`
  }

  #lead(page: Page, used: readonly string[]): string {
    const shown = levels.flatMap((level) => this.#outline.shownOn(page, level))
    const links = used
      .flatMap((name) => shown.filter((item) => item.name === name))
      .map(({ name, anchor }) => `[\`${name}\`](#${anchor})`)
    return links.length === 0 ? '' : `**The guides use** ${links.join(', ')}.`
  }

  #section(page: Page, level: Stability): string[] {
    const items = this.#outline.shownOn(page, level)
    const title = level.replace(/^./, (letter) => letter.toUpperCase())
    const described = items.flatMap((item) => [
      `### ${item.name}`,
      `*${title}. ${promises[level]}*`,
      ...this.#item(page, item),
    ])
    return items.length === 0 ? [] : [`## ${title}`, ...described]
  }

  #item(
    page: Page,
    { name, anchor, declaration, isType }: Item & { readonly anchor: string },
  ): string[] {
    const place = this.#outline.placeOf(declaration)
    if (place !== undefined && place !== `${page.file}#${anchor}`) {
      const target = place.startsWith(`${page.file}#`) ? place.slice(page.file.length) : place
      return [`The same as [\`${declaration.name}\`](${target}).`]
    }
    const rankOf = ({ comment }: Statement): number => Number(comment.includes('@experimental'))
    const statements = declaration.statements.toSorted((one, other) => rankOf(one) - rankOf(other))
    const [first, ...overloads] = statements
    const passages: Passage[] = []
    const isClass = statements.some(({ text }) => keywordsOf(text).startsWith('class '))
    const code = statements
      .map((statement) => this.#code(declaration, statement, passages))
      .map((text) => text.replace(new RegExp(`\\b${declaration.name}\\b`), name))
    return [
      this.#prose(first?.comment ?? ''),
      isClass && isType ? 'Exported as a type only.' : '',
      `\`\`\`ts\n${[code.join('\n'), ...this.#hidden(passages)].join('\n\n')}\n\`\`\``,
      ...new Set(overloads.map(({ comment }) => this.#prose(comment))),
      this.#links(page, declaration, passages),
    ]
  }

  #code(declaration: Declaration, statement: Statement, passages: Passage[]): string {
    const { module } = declaration
    const members = membersOf(this.#outline.modules, module, statement)
    if (members === undefined) {
      passages.push({ text: statement.text, comment: '', module })
      return wrapped(abridged(tidy(statement.text)))
    }
    const heading = tidy(statement.text.slice(0, statement.text.indexOf('{\n')).trim())
    const { shown, inherited } = this.#heritage(module, heading)
    passages.push({ text: shown, comment: '', module }, ...members, ...inherited)
    const lines = [...members, ...inherited].map(({ comment: own, text }) => {
      const isExperimental = this.#tags.isExperimental(declaration, memberNameOf(text) ?? '')
      const comment = isExperimental ? `${own} @experimental`.trim() : own
      const signature = wrapped(tidy(text.replace(/^ {4}/gm, '')), '  ')
      return comment === '' ? signature : `${codeComment(comment)}\n${signature}`
    })
    return lines.length === 0 ? `${shown} {}` : `${shown} {\n${lines.join('\n')}\n}`
  }

  /** The types that signatures name and no package exports, but for those that compute others. */
  #hidden(passages: Passage[]): string[] {
    const seen = new Set<string>()
    const code: string[] = []
    for (const { text, module } of [...passages]) {
      for (const name of typeNames(text)) {
        const found = this.#outline.modules.named(module, name)
        if (found === undefined || this.#outline.placeOf(found) !== undefined) continue
        if (seen.has(name)) continue
        seen.add(name)
        for (const statement of found.statements)
          if (/^(?:interface|type) (?!.*\binfer )/s.test(keywordsOf(statement.text)))
            code.push(this.#code(found, statement, passages))
      }
    }
    return code
  }

  /** Bases that no page describes are left out, and their members are shown in place. */
  #heritage(module: Module, heading: string): { shown: string; inherited: Member[] } {
    const inherited: Member[] = []
    const bases = basesOf(heading)
    const named = bases.filter((base) => {
      const declaration = this.#outline.modules.named(module, base)
      if (declaration === undefined || this.#outline.placeOf(declaration) !== undefined) return true
      for (const statement of declaration.statements)
        inherited.push(...(membersOf(this.#outline.modules, declaration.module, statement) ?? []))
      return false
    })
    const shown =
      named.length === bases.length
        ? heading
        : heading.replace(/ extends .*$/, named.length === 0 ? '' : ` extends ${named.join(', ')}`)
    return { shown, inherited }
  }

  /** Links to the types in the signatures and to the errors in the comments. */
  #links(page: Page, declaration: Declaration, passages: readonly Passage[]): string {
    const types = new Map<string, string>()
    const errors = new Set<string>()
    for (const { text, comment, module } of passages) {
      for (const name of typeNames(text)) {
        const found = this.#outline.modules.named(module, name)
        const place = found && this.#outline.placeOf(found)
        if (place === undefined || found?.name === declaration.name) continue
        types.set(name, place.startsWith(`${page.file}#`) ? place.slice(page.file.length) : place)
      }
      for (const [, name = ''] of `${text}${comment}`.matchAll(/`([A-Z\d]+_[A-Z\d_]+)`/g))
        if (this.#errors.has(name)) errors.add(this.#errorLink(name))
    }
    const links = [...types].sort().map(([name, place]) => `[${name}](${place})`)
    const lines = [
      links.length === 0 ? '' : `Types: ${links.join(', ')}`,
      errors.size === 0 ? '' : `Errors: ${[...errors].sort().join(', ')}`,
    ]
    return lines.filter((line) => line !== '').join('  \n')
  }

  /** A comment as text of the page. */
  #prose(comment: string): string {
    return comment
      .split(/(^```[\s\S]*?^```)/m)
      .map((part, index) =>
        index % 2 === 1
          ? part
          : part
              .replace(/`([A-Z\d]+_[A-Z\d_]+)`/g, (code, name: string) =>
                this.#errors.has(name) ? this.#errorLink(name) : code,
              )
              .replace(/^@see /gm, 'See ')
              .replace(/^@experimental (.*)/gm, '\n*Experimental. $1*')
              .replace(
                /(?<![\w/])(?:docs|spec|design)\/[\w/-]+\.md(?:#[\w-]+)?/g,
                '[$&](../../../$&)',
              ),
      )
      .join('')
  }

  #errorLink(code: string): string {
    return `[\`${code}\`](../errors.md#${this.#errors.get(code)})`
  }
}

/** Names that begin with a capital letter, outside comments and strings. */
function typeNames(text: string): Set<string> {
  const code = text.replace(/\/\*[\s\S]*?\*\/|'[^'\n]*'|"[^"\n]*"/g, '')
  return new Set(code.match(/(?<![\w.])[A-Z]\w*/g))
}

function errorHeadings(page: string): Map<string, string> {
  const headings = new Map<string, string>()
  let heading = ''
  for (const line of page.split('\n')) {
    heading = /^## (\w+)$/.exec(line)?.[1] ?? heading
    const code = /^\| `([A-Z\d_]+)` \|/.exec(line)?.[1]
    if (code !== undefined) headings.set(code, heading)
  }
  return headings
}

function codeComment(comment: string): string {
  const lines = comment.split('\n')
  if (lines.length === 1) return `  /** ${comment} */`
  return `  /**\n${lines.map((line) => `   * ${line}`.trimEnd()).join('\n')}\n   */`
}
