// A script counts the suppressed results of the linter.

import { log, myelin, options, write } from './kit.mjs'

write(
  'agent.toml',
  '[session]\n# myelin-lint waive post-quantum-exchange: old peers\nrequireHybrid = false\n',
)
const { code, stdout } = await myelin(`lint agent.toml --format sarif ${options.flags ?? ''}`)
const { results } = JSON.parse(stdout).runs[0]
log(
  code,
  results.filter(({ suppressions }) => suppressions.length > 0).map(({ ruleId }) => ruleId),
)
