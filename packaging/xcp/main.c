/* The bundle links daemon and command line into one file, so that it carries the Swift runtime only once. */
#define _GNU_SOURCE
#include <string.h>

int holdfast_main(int count, char **words);
int holdfastd_main(int count, char **words);

int main(int count, char **words) {
    return (strcmp(basename(words[0]), "holdfast") == 0 ? holdfast_main : holdfastd_main)(count, words);
}
