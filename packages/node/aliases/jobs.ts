// Programs inside a checkout import this entry point as `@myelin/node/jobs`.

// biome-ignore lint/performance/noReExportAll: the list of the entry point has the names.
export * from '../../api/src/node-jobs.ts'
