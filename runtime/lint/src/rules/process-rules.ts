// Rules about the process of an agent.

import { ownVersion } from '@myelin/base'
import { runtimeRisks, runtimeRisksOf, runtimeVariables } from '@myelin/node/inspection'
import type { Finding, Rule } from '../model/rule.ts'
import { type Judged, notApplicable, notChecked, type RunningFacts } from '../model/subject.ts'
import { isFilledLater, optionValues } from '../reading/launches.ts'

export const processRules: readonly Rule[] = [
  {
    id: 'unsafe-runtime',
    severity: 'critical',
    summary: 'Node.js runs with its inspector, logs TLS keys, or checks no certificates.',
    mend: 'Start the agent without that option or variable.',
    judges: [risksOfAgent, risksOfLaunch],
  },
  {
    id: 'debug-evidence',
    severity: 'error',
    summary: 'A container accepts evidence of trusted hardware that its host may debug.',
    mend: 'Take debug out of --allow.',
    judges: [debugEvidence],
  },
  {
    id: 'fips-conflict',
    severity: 'error',
    summary: 'Anonymous visits are accepted in FIPS mode, which has no BBS signatures.',
    mend: 'Remove credentials.accept, or use an ordinary agent for visitors.',
    judges: [
      ({ settings }) =>
        settings.crypto?.isFips === true &&
        settings.credentials.accept.length > 0 && {
          setting: 'credentials.accept',
          message: 'FIPS mode refuses the feature "credentials", so no visitor is admitted.',
        },
    ],
  },
  {
    id: 'settings-drift',
    severity: 'warning',
    summary: 'A running agent has another value than its configuration file.',
    mend: 'Restart the agent, without an option or variable that overrides the file.',
    judges: [
      (subject) => {
        const { drift } = runningOf(subject)
        if (drift === undefined) notApplicable('no configuration file was given')
        subject.saw('compared its settings with its files')
        return drift.map((one) => ({
          ...one,
          message: `The agent does not run with this value of ${one.setting}.`,
        }))
      },
    ],
  },
  {
    id: 'dependency-security',
    severity: 'warning',
    summary: 'A running agent is older than the installed Myelin, so it lacks its corrections.',
    mend: 'Restart the agent.',
    judges: [
      (subject) => {
        const [running, installed] = [runningOf(subject).version, ownVersion()]
        subject.saw(`it runs Myelin ${running}; no list of advisories was asked`)
        return (
          running.localeCompare(installed, 'en', { numeric: true }) < 0 && {
            message: `The agent runs Myelin ${running}, and ${installed} is installed.`,
          }
        )
      },
    ],
  },
]

export function runningOf({ running }: Judged): RunningFacts {
  return running ?? notApplicable('it is not a running agent')
}

function risksOfAgent(subject: Judged): Finding[] {
  const risks = runningOf(subject).risks ?? notChecked('this agent does not say how it was started')
  subject.saw('asked how it was started')
  return risks.map((risk) => ({ message: `${runtimeRisks[risk]}.` }))
}

function risksOfLaunch({ launch, saw }: Judged): Finding[] {
  if (launch === undefined) notApplicable('it has no variables')
  const findings = runtimeVariables.flatMap((name) => {
    const { text, place } = launch.variables.get(name) ?? {}
    const risks = runtimeRisksOf({ [name]: text }, [])
    return risks.map((risk) => ({ message: `${runtimeRisks[risk]}.`, place }))
  })
  for (const { text = '', place } of launch.outerWords ?? [])
    for (const risk of runtimeRisksOf({}, [text]))
      findings.push({ message: `${runtimeRisks[risk]}.`, place })
  if (findings.length > 0) return findings
  for (const name of runtimeVariables) {
    const given = launch.variables.get(name)
    if (given !== undefined && given.text === undefined) notChecked(`${name} is filled in later`)
    if (given === undefined && launch.moreIn) notChecked(`more settings are in ${launch.moreIn}`)
  }
  saw('read its variables and its command line')
  return []
}

function debugEvidence({ launch, saw }: Judged): Finding[] {
  if (!launch?.words.some(({ text }) => /^(?:attest$|--attested(?:=|$))/.test(text ?? '')))
    notApplicable('it does not run myelin attest, or myelin ca token --attested')
  const allowed = optionValues(launch.words, '--allow')
  const message = 'The host of such hardware can read and change its memory.'
  const found = allowed.filter(({ text = '' }) => text.split(/\s*,\s*/).includes('debug'))
  if (found.length === 0 && allowed.some(({ text = '' }) => isFilledLater(text)))
    notChecked('--allow is filled in later')
  saw('read its command line')
  return found.map(({ place }) => ({ message, place }))
}
