import { describeError } from '../../lib/errors.ts'
import { replaceFile, writeAtomic } from '../../lib/files.ts'
import type { Logger } from '../../lib/log.ts'
import { joinHostPort } from '../../lib/net.ts'
import type { ChildrenView } from '../../runtime/children/children-view.ts'
import type { BootRecord } from './boot.ts'
import { RUN_DIR, SHARED_DIR } from './paths.ts'

/** Writes the address that the executable /me prints once /agent_up exists. */
export const writeMe = async ({ serf_ip, serf_port }: BootRecord): Promise<void> =>
  writeAtomic(`${RUN_DIR}/me`, `${joinHostPort(serf_ip, serf_port)}\n`)

export const writeAgentUp = async (): Promise<void> => writeAtomic('/agent_up', 'serf up\n')

/** Maintains the JSON files about a node and its children. */
export const createMeFiles = (log: Logger) => {
  const written = new Map<string, string>()
  let queue: Promise<void> = Promise.resolve()

  const writeIfChanged = async (path: string, value: object): Promise<void> => {
    const text = `${JSON.stringify(value)}\n`
    if (written.get(path) === text) return
    try {
      await replaceFile(path, text)
      written.set(path, text)
    } catch (error) {
      log.warn(
        { path, error: describeError(error) },
        'could not write a file about this node, trying again at the next change',
      )
    }
  }
  return {
    show: ({ me, childrenByName }: Pick<ChildrenView, 'me' | 'childrenByName'>): void => {
      queue = queue.then(async () => {
        await writeIfChanged('/me.json', me)
        await writeIfChanged(`${SHARED_DIR}/parent.json`, me)
        await writeIfChanged('/children_by_name.json', childrenByName)
      })
    },
  }
}
