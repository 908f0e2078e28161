services:
  app:
    image: "app:${VERSION:-1}${EMPTY:-none}${EMPTY-kept}${TAKEN:+set}${UNSET+set}"
    command: ["$TAKEN", "${UNSET:-${TAKEN}}", "$$TAKEN", "a$", "$(x)", "$1", "${UNSET:-a$$b}", "${UNSET-{}}"]
    environment:
      FROM_FILE: ${FROM_FILE}
      QUOTED: ${QUOTED}
      LITERAL: ${LITERAL}
      TAKEN:
