/* The bundle links its programs into one file, so that it carries the Swift runtime only once. */
#define _GNU_SOURCE
#include <string.h>

int holdfast_main(int count, char **words);
int holdfastd_main(int count, char **words);
int holdfast_xapi_tool_main(int count, char **words);

int main(int count, char **words) {
    const char *name = basename(words[0]);
    if (strcmp(name, "holdfast") == 0) return holdfast_main(count, words);
    if (strcmp(name, "holdfast-xapi-tool") == 0) return holdfast_xapi_tool_main(count, words);
    return holdfastd_main(count, words);
}
