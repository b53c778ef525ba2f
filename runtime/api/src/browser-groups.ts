// The published names of `myelin/browser/groups`.

export { groups } from '@myelin/browser/groups'
