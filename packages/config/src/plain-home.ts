// Finds the home that a folder means without reading all settings, where that is beyond doubt. Commands and programs that
// attach both try this first.

import { existsSync } from 'node:fs'
import { isPlainObject } from '@myelin/base'
import { homeByDefault } from '@myelin/command'
import { foreignWriterOf } from '@myelin/transport'

/** The file that is read if none is named and it exists. */
export const fileByDefault = 'myelin.toml'

/** The settings outside of groups, apart from `home`. Any other name there may be a mistyped `home`. */
const plainSettings: readonly string[] = ['name', 'listen', 'keepsPorts', 'announce', 'peers']

/** `given` is the home of an option. Resolves with undefined if only the whole settings can tell. */
export async function plainHome(
  given: string | undefined,
  environment: Readonly<Record<string, string | undefined>>,
): Promise<string | undefined> {
  const isSetting = (name: string) => /^MYELIN_(?!(?:COMMAND|DEBUG|HOME|PASSPHRASE)$)/.test(name)
  if (Object.keys(environment).some(isSetting)) return undefined
  const named = given ?? (environment.MYELIN_HOME || undefined)
  if (named !== undefined) return named.startsWith('~') ? undefined : named
  // Somebody else may have put a home with a socket into this folder.
  if (await foreignWriterOf(homeByDefault).catch(() => true)) return undefined
  return existsSync(fileByDefault) && (await mayNameHome(fileByDefault)) ? undefined : homeByDefault
}

async function mayNameHome(file: string): Promise<boolean> {
  const read = await (await import('./config-file.ts')).readConfigurationFile(file)
  return (
    !read.ok ||
    Object.entries(read.value.content as object).some(([name, value]) =>
      isPlainObject(value) ? name === 'home' || 'home' in value : !plainSettings.includes(name),
    )
  )
}
