import { snippet } from './docs.ts'

/** The manual's two ways to install the command. The second needs the variable `URL`. */
export const FROM_CLONE = snippet('../README.md', 'Install', 'sh').trim()
export const FROM_URL = snippet('reference/installation.md', 'The command', 'sh').trim()

/** For bash in this checkout: creates a git repository of it at `$0`, including uncommitted files. */
export const REPOSITORY = `
mkdir "$0"
git ls-files -coz --exclude-standard | while IFS= read -r -d '' file; do
  if [ -f "$file" ]; then printf '%s\\0' "$file"; fi
done | tar -c --null -T - | tar -x -C "$0"
cd "$0"
git init -q
git add -A
git -c user.name=test -c user.email=test@localhost commit -qm all`
