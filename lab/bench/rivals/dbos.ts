// A workflow with DBOS, called directly, without a queue.

import { load } from './rivals.ts'

export type Step = (name: string, work: () => Promise<string>) => Promise<string>
export type Workflow = (input: string) => Promise<unknown>

interface DbosPackage {
  readonly DBOS: {
    setConfig(config: object): void
    launch(): Promise<void>
    registerWorkflow(workflow: Workflow, config: { name: string }): Workflow
    runStep(work: () => Promise<string>, config: { name: string }): Promise<string>
  }
}

export async function dbos(
  systemDatabaseUrl: string,
  body: (step: Step, input: string) => Promise<string>,
): Promise<Workflow> {
  const { DBOS } = await load<DbosPackage>('@dbos-inc/dbos-sdk')
  const step: Step = (name, work) => DBOS.runStep(work, { name })
  const workflow = DBOS.registerWorkflow((input) => body(step, input), { name: 'bench' })
  DBOS.setConfig({ name: 'bench', systemDatabaseUrl, logLevel: 'error', runAdminServer: false })
  await DBOS.launch()
  return workflow
}
