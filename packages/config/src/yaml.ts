// YAML 1.2 with the core schema and one document, without features that only YAML has: no tags,
// directives or merge keys. Keys are texts and are not repeated, and aliases are limited. So a YAML
// file means the same as the corresponding TOML file.

import { createRequire } from 'node:module'
import { isError } from '@myelin/base'
import type { Document, YAMLMap } from 'yaml'
import {
  accept,
  type ConfigurationText,
  decodeText,
  faultAt,
  oneLine,
  type SyntaxFault,
  type SyntaxResult,
} from './config-syntax.ts'
import { nestingDepthMax, yamlAliasesMax } from './limits.ts'

/** The package has 70 modules, which only a YAML file needs. */
function loadYaml(): typeof import('yaml') {
  loaded ??= createRequire(import.meta.url)('yaml') as typeof import('yaml')
  return loaded
}

let loaded: typeof import('yaml') | undefined

/** A dynamic import that bundlers can follow, because a program in a single file has no packages beside it. */
export async function prepareYaml(): Promise<void> {
  loaded ??= await import('yaml')
}

/** Reads a YAML document. An empty one is null. Never throws. */
export function parseYaml(source: ConfigurationText): SyntaxResult {
  const decoded = decodeText(source)
  if (!decoded.ok) return decoded
  // In YAML 1.2 §5.4, a CR alone ends a line. The library does not support that, so a first comment
  // would include the whole file.
  const text = decoded.value.replace(/\r\n?/g, '\n')
  try {
    const document = loadYaml().parseDocument(text, {
      version: '1.2',
      schema: 'core',
      merge: false,
      resolveKnownTags: false,
      strict: true,
      stringKeys: true,
      // The library would compare each key with every other one. findForeignForm uses a set instead.
      uniqueKeys: false,
      prettyErrors: false,
      // 'silent' would also silence the error about a second document.
      logLevel: 'error',
    })
    return (
      findError(document, text) ??
      findForeignForm(document, text) ??
      accept(document.toJS({ maxAliasCount: yamlAliasesMax }))
    )
  } catch (error) {
    // The parser throws if there are too many aliases or the stack is exhausted.
    const detail = detailOf(isError(error) ? error.message : String(error))
    return { ok: false, fault: 'config_not_allowed', detail }
  }
}

/** Warnings count as errors, because an unresolved tag is a warning. */
function findError(document: Document, text: string): SyntaxFault | undefined {
  const [error] = [...document.errors, ...document.warnings]
  if (error === undefined) return undefined
  // biome-ignore lint/plugin: the text is that of the package yaml
  if (error.message.includes('call stack')) {
    return { ok: false, fault: 'config_not_allowed', detail: 'the nesting is too deep' }
  }
  return faultAt('config_syntax', detailOf(error.message), text, error.pos[0])
}

/** To the parser, an unquoted password that begins with ! or * is a tag or an alias, and its message quotes it. */
function detailOf(message: string): string {
  return oneLine(message).replace(/^(Unresolved [^:]*): .*/, '$1')
}

function findForeignForm(document: Document, text: string): SyntaxFault | undefined {
  // `%YAML 1.1` would make `no` a boolean.
  if (document.directives?.yaml.explicit) {
    return faultAt('config_not_allowed', 'directives are not allowed', text, 0)
  }
  const { visit, isAlias, isMap } = loadYaml()
  let found: SyntaxFault | undefined
  let aliases = 0
  visit(document, {
    Node: (_key, node, path) => {
      const refuse = (detail: string) => {
        found = faultAt('config_not_allowed', detail, text, node.range?.[0] ?? 0)
        return visit.BREAK
      }
      if ('tag' in node && node.tag !== undefined) return refuse('tags are not allowed')
      // There is a pair between each two maps of the path.
      if (path.length > 2 * nestingDepthMax) return refuse('the nesting is too deep')
      if (isAlias(node)) {
        aliases += 1
        if (aliases > yamlAliasesMax) return refuse(`there are more than ${yamlAliasesMax} aliases`)
      }
      if (isMap(node)) found = findRepeatedKey(node, text)
      return found === undefined ? undefined : visit.BREAK
    },
  })
  return found
}

function findRepeatedKey(map: YAMLMap, text: string): SyntaxFault | undefined {
  const { isScalar } = loadYaml()
  const keys = new Set<string>()
  for (const { key } of map.items) {
    if (!isScalar(key)) continue
    const name = String(key.value)
    if (keys.has(name)) {
      const detail = `the key ${oneLine(JSON.stringify(name))} is repeated`
      return faultAt('config_duplicate_key', detail, text, key.range?.[0] ?? 0)
    }
    keys.add(name)
  }
  return undefined
}
