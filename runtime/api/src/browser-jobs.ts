// The published names of `myelin/browser/jobs`.

export { jobs } from '@myelin/browser/jobs'
