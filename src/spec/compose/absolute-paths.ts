export { resolveBuildContext } from './load/absolute-paths.ts'
