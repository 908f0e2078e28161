import {
  parseSecret,
  type SavedSecret,
  SECRET_FILE,
  STATE_DIR,
} from '../../cluster/secret/secret-file.ts'
import type { Docker } from '../../drivers/docker/client.ts'

/** Reads the saved secret of the node in this container. Rejects if the file is damaged. */
export const readNodeSecret = async (
  docker: Pick<Docker, 'readText'>,
  container: string,
): Promise<SavedSecret | undefined> => {
  const text = await docker.readText(container, `${STATE_DIR}/${SECRET_FILE}`)
  return text === undefined ? undefined : parseSecret(text, container)
}
