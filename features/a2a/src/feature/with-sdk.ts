// Loads modules that need the A2A SDK, which is not installed with Myelin. They import it
// statically, because `myelin/gateway/a2a` exports them, so a user's bundler must not follow.

import { extname } from 'node:path'
import { importOptional } from '@myelin/base/optional'
import { CliError } from '@myelin/command'

/** Throws `CLI_INPUT` with the command that installs the SDK if it is missing. */
export async function withSdk(): Promise<typeof import('./a2a-sdk-entry.ts')> {
  return await importOptional(
    'a2a',
    () => import(/* webpackIgnore: true */ /* @vite-ignore */ entryUrl()),
    (message, { cause }) => new CliError('CLI_INPUT', message, { cause }),
  )
}

/** The entry stands beside this module, as a source and in each build. */
function entryUrl(): string {
  return import.meta.resolve(`./a2a-sdk-entry${extname(import.meta.url)}`)
}
