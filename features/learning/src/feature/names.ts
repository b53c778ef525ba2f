// The files of trainings in a home.

/** The homes of the workers that `learn start` runs. Version 0.1 had them beside the record. */
export const workersFolder = 'own-workers'

/** What the dashboard shows of a worker, or of a coordinator that has no `training.json`. */
export const progressFile = 'myelin-training.json'

/** The program and the standing sites of a training. */
export const experimentFile = 'myelin-experiment.json'

export const trainingFiles = [
  'training.json',
  'swarm.checkpoint',
  'first.safetensors',
  'model.safetensors',
  'network.safetensors',
  'table.checkpoint',
  'report.json',
  'myelin-site-figures.json',
  experimentFile,
  'myelin-replicas',
] as const
