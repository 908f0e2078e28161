import { resolve } from 'node:path'
import { buildTools } from './tools-image.ts'

export const CLIENT_TOOLS = 'serfnode-test-client-tools'

export const buildClientTools = (): Promise<void> =>
  buildTools(CLIENT_TOOLS, resolve(import.meta.dirname, 'client-tools'))
