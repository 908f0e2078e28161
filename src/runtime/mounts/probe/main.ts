// The program `path-probe`, which runs in a helper.
import { runProbe } from './run-probe.ts'

for (const line of runProbe(process.argv)) console.log(line)
