/* lookup NAME: prints the addresses that the C library finds, one per line.
 * lookup NAME MS PAUSE_MS: looks the name up for MS milliseconds, and prints statistics as JSON. */
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

static long now_us(void) {
  struct timespec t;
  clock_gettime(CLOCK_MONOTONIC, &t);
  return t.tv_sec * 1000000L + t.tv_nsec / 1000;
}

static int resolve(const char *name, int print) {
  struct addrinfo hints, *list = NULL, *entry;
  memset(&hints, 0, sizeof hints);
  hints.ai_family = AF_UNSPEC;
  hints.ai_socktype = SOCK_STREAM;
  int failed = getaddrinfo(name, NULL, &hints, &list);
  if (failed) return failed;
  for (entry = list; entry && print; entry = entry->ai_next) {
    char text[128];
    getnameinfo(entry->ai_addr, entry->ai_addrlen, text, sizeof text, NULL, 0, NI_NUMERICHOST);
    puts(text);
  }
  freeaddrinfo(list);
  return 0;
}

static int by_size(const void *a, const void *b) {
  long x = *(const long *)a, y = *(const long *)b;
  return x < y ? -1 : x > y;
}

#define MAX_LOOKUPS 200000
static long durations[MAX_LOOKUPS];

int main(int argc, char **argv) {
  if (argc < 2) return 2;
  if (argc < 4) {
    int failed = resolve(argv[1], 1);
    if (failed) fprintf(stderr, "%s\n", gai_strerror(failed));
    return failed ? 1 : 0;
  }
  long end = now_us() + atol(argv[2]) * 1000, lookups = 0, failures = 0;
  const char *error = "";
  while (now_us() < end && lookups < MAX_LOOKUPS) {
    long start = now_us();
    int failed = resolve(argv[1], 0);
    durations[lookups++] = now_us() - start;
    if (failed) failures++, error = gai_strerror(failed);
    usleep(atol(argv[3]) * 1000);
  }
  qsort(durations, lookups, sizeof durations[0], by_size);
  printf("{\"lookups\":%ld,\"failures\":%ld,\"error\":\"%s\",\"us\":[", lookups, failures, error);
  /* All durations, or a thousand evenly spaced from the shortest to the longest. */
  long shown = lookups < 1000 ? lookups : 1000;
  for (long at = 0; at < shown; at++)
    printf("%s%ld", at ? "," : "", durations[shown < 2 ? 0 : at * (lookups - 1) / (shown - 1)]);
  puts("]}");
  return 0;
}
