// The shell scripts that fill a new data folder on a host. $1 is the folder of all projects. The files
// below it keep a laptop's modes and owners, so each script first closes it to the server's users.

import { embedScript } from '../../lib/embed-script.ts'

export const STAGE = embedScript('./stage.sh', import.meta.url)
export const COMMIT = embedScript('./commit.sh', import.meta.url)
