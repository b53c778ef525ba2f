// Programs inside a checkout import this entry point as `@myelin/node/dtn`.

// biome-ignore lint/performance/noReExportAll: the list of the entry point has the names.
export * from '../../api/src/node-dtn.ts'
