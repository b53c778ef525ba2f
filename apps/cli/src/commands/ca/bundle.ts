// myelin ca bundle: the signed trust bundle.

import { CliError, defineCommand } from '@myelin/command'
import { authorityOptions, openAuthority } from '../../authority/authority-home.ts'

export const caBundle = defineCommand({
  name: 'ca bundle',
  summary: 'Print the trust bundle: roots, and issuers that are distrusted.',
  details: [
    'The bundle has a number and is signed by the roots. An agent accepts a newer one if a root that it trusts has signed it.',
  ],
  options: authorityOptions,
  examples: ['myelin ca bundle > trust-bundle.json'],
  run: async ({ options, environment, output }) => {
    await using opened = await openAuthority({ options, environment })
    opened.authority.requireConfirmed()
    const bundle = await opened.authority.bundles.refresh()
    if (bundle === undefined) {
      const mend =
        'create the bundle with "myelin ca bundle" where that key is, then run "myelin ca import" here'
      throw new CliError(
        'CLI_AUTHORITY',
        `this authority has no root key to sign a trust bundle; ${mend}`,
      )
    }
    output.result(JSON.parse(bundle.text), () => [bundle.text.trimEnd()])
    return 0
  },
})
