export type { ComposeProject } from './model.ts'
