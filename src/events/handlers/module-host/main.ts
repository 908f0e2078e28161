import { Socket } from 'node:net'
import { runModule } from './run-module.ts'

/** The pipe to the agent. Descriptors 0 to 2 belong to the user's code. */
const PIPE_FD = 3

const file = process.argv[2]
if (file === undefined) throw new Error('usage: module-host FILE')
void runModule(file, new Socket({ fd: PIPE_FD, readable: true, writable: true }))
