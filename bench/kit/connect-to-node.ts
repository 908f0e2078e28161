import { connect, type Serfnode } from '../../src/api/client/index.ts'
import { getContainerPid } from './processes.ts'

/** Connects to a node's control socket, which root reaches through /proc of the node's PID 1. */
export const connectToNode = async (container: string): Promise<Serfnode> =>
  connect({
    socketPath: `/proc/${await getContainerPid(container)}/root/run/serfnode/control.sock`,
  })
