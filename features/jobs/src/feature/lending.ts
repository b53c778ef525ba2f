// Whether this process is a `myelin work` that runs its agent, because none was running. Other workers
// take such an agent over when it ends, and leave one of `myelin up` to its operator.

export const lending = { isOn: false }
