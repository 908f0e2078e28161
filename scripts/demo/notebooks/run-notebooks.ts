import type { DockerCli } from '../../setup/docker.ts'
import type { ReportProgress } from '../../setup/steps.ts'
import { serverContainer } from './await-up.ts'

export const PRODUCER = 'run-notebook producer.ipynb'
export const CONSUMER = 'run-notebook consumer.ipynb'

export type NotebookOutput = { producer: string; consumer: string }

/** Runs both notebooks at once, each in its server, and reports each line as progress. */
export const runNotebooks = async (
  docker: DockerCli,
  note: ReportProgress,
  signal: AbortSignal,
): Promise<NotebookOutput> => {
  const run = (node: string, command: string, ...options: string[]) =>
    docker(['exec', ...options, serverContainer(node), ...command.split(' ')], {
      signal,
      timeoutMs: 120_000,
      onLine: (line) => note(`${node}: ${line}`),
    })
  const [consumer, producer] = await Promise.all([
    run('ipython2', CONSUMER),
    run('ipython1', PRODUCER, '-e', 'NUMBERS=10', '-e', 'PAUSE=0.2'),
  ])
  return { producer, consumer }
}
