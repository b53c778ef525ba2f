// Training as a feature. Its commands create agents of their own, so an agent only looks after its files.

import type { Feature } from '@myelin/feature'
import type { laterAccountsKey } from '../privacy/account-file.ts'
import type { TrainingMethods } from './dashboard/control.ts'
import type { RunningTraining } from './dashboard/shown-trainings.ts'
import type { TrainingHost } from './host.ts'
import type { progressFile, trainingFiles, workersFolder } from './names.ts'

/** Only its type is imported, because every agent loads this declaration. */
const files: typeof trainingFiles = [
  'training.json',
  'swarm.checkpoint',
  'first.safetensors',
  'model.safetensors',
  'network.safetensors',
  'table.checkpoint',
  'report.json',
  'myelin-site-figures.json',
  'myelin-experiment.json',
  'myelin-replicas',
]
const workers: typeof workersFolder = 'own-workers'
const progress: typeof progressFile = 'myelin-training.json'
const later: typeof laterAccountsKey = 'later-accounts.json'
const accounts = ['privacy-account.json', 'prediction-account.json', 'swarm-account-*.json']

interface Shape {
  readonly commandHost: TrainingHost
  readonly methods: TrainingMethods
}

export const training: Feature<RunningTraining, Record<never, never>, Shape> = {
  name: 'training',
  stores: [...files, workers, progress, ...accounts, later].map((path) => ({
    path,
    holdsHomes: path === workers,
    opensFeature: path.endsWith('.json') && path !== later,
    outlivesEnd: path === later,
    writers: 'own lock',
    save: 'copy',
    restore: accounts.includes(path) ? 'catches up' : 'goes on',
  })),
  restore: async (restoring) => (await import('./training-folder.ts')).restoreTraining(restoring),
  open: async ({ home }) => (await import('./training-folder.ts')).trainingDuties(home.path),
  control: async () => (await import('./dashboard/control.ts')).trainingControl,
  dashboardView: {
    title: 'Trainings',
    open: async ({ shown }) => (await import('./dashboard/trainings-view.ts')).trainingsView(shown),
  },
  commandGroups: { learn: 'Federated learning: train on data that stays where it is' },
  commands: {
    'learn start': async () => (await import('./commands/learn/start.ts')).learnStart,
    'learn join': async () => (await import('./commands/learn/join.ts')).learnJoin,
    'learn guard': async () => (await import('./commands/learn/guard.ts')).learnGuard,
    'learn simulate': async () => (await import('./commands/learn/simulate.ts')).learnSimulate,
    'learn status': async () => (await import('./commands/learn/status.ts')).learnStatus,
    'learn export': async () => (await import('./commands/learn/export.ts')).learnExport,
    'learn predict': async () => (await import('./commands/learn/predict.ts')).learnPredict,
    'learn spent': async () => (await import('./commands/learn/spent.ts')).learnSpent,
    'learn delete': async () => (await import('./commands/learn/delete.ts')).learnDelete,
    swarm: async () => (await import('./commands/swarm.ts')).swarm,
    'swarm coordinate': async () =>
      (await import('./commands/swarm/coordinate.ts')).swarmCoordinate,
    'swarm second-server': async () =>
      (await import('./commands/swarm/second-server.ts')).swarmSecondServer,
    'swarm work': async () => (await import('./commands/swarm/work.ts')).swarmWork,
  },
}
