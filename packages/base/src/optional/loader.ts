// Loads the packages that are not installed with Myelin.

import { BaseError } from '../errors.ts'
import { optionalParts, type PartName } from './parts.ts'
import { folderOf, versionConflicts } from './versions.ts'

/** Makes the error of a part that has a code of its own. */
export type PartRefusal = (
  message: string,
  options: { readonly kind: 'usage'; readonly cause?: unknown },
) => Error

/**
 * Checks the versions of the part's packages, and then calls `load`, which imports them. Throws
 * `BASE_PACKAGE` by default, with the command that installs the part. `from` is the URL of the
 * importing module, for a workspace that has the packages in its own `node_modules`.
 *
 * Users bundle Myelin without these packages, so each import has one of two forms:
 * - It is awaited inside `try`, with the comment `turbopackOptional`. Bundlers then include the
 *   package if it is installed, and accept that it is absent.
 * - Its specifier is a parameter, with the comments `webpackIgnore` and `@vite-ignore`. Bundlers
 *   cannot follow that. This is for packages that load add-ons or WebAssembly from their folders.
 */
export async function importOptional<Module>(
  wanted: PartName | { readonly part: PartName; readonly from: string },
  load: () => Promise<Module>,
  refuse: PartRefusal = (...details) => new BaseError('BASE_PACKAGE', ...details),
): Promise<Module> {
  const { part, from } = typeof wanted === 'string' ? { part: wanted, from: undefined } : wanted
  const command = `run: myelin install ${part}`
  const [conflict] = versionConflicts(part, folderOf(from))
  if (conflict !== undefined) {
    const { name, installed, range } = conflict
    const fact = `this needs the package ${name} ${range}, but ${installed} is installed`
    throw refuse(`${fact}; to replace it, ${command}`, { kind: 'usage' })
  }
  try {
    return withNamedExports(await load())
  } catch (cause) {
    const { code, message = String(cause) } = Object(cause) as NodeJS.ErrnoException
    const absent = /MODULE_NOT_FOUND$/.test(String(code))
      ? Object.keys(optionalParts[part]).find((name) => new RegExp(`'${name}['/]`).test(message))
      : undefined
    const fact =
      absent === undefined
        ? `a package cannot be loaded (${message.split('\n', 1)[0]}); remove it, and`
        : `this needs the package ${absent};`
    throw refuse(`${fact} ${command}`, { kind: 'usage', cause })
  }
}

/**
 * A bundler that splits its output gives a package in CommonJS only a default export. This adds the named ones, as Node.js
 * does. `importOptional` applies it, unless `load` returns several modules.
 */
export function withNamedExports<Module>(module: Module): Module {
  if (Object.keys(Object(module)).join() !== 'default') return module
  return { ...(module as { readonly default: object }).default, ...module }
}
