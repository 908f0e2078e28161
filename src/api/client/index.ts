// The public API of `import ... from 'serfnode'`. This folder imports only Node's built-in modules.
export { ApiError } from './api-error.ts'
export type * from './api-types.ts'
export { connect, type ReplicaFilter, type Serfnode, type WatchOptions } from './connect.ts'
export type * from './handler-types.ts'
