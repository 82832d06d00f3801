// A node for the debugger's tests, with a thread for each request. Its eighth id repeats the first. With an argument,
// it crashes instead.
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static int count;
static int period = 7;
static int *limit = &period;

static int next_id(void) {
    int id = count++;
    return id < period ? id : id % *limit;
}

static int number_after(const char *line, const char *text) { return atoi(strstr(line, text) + strlen(text)); }

static void *serve(void *line) {
    int is_init = strstr(line, "\"init\"") != NULL;
    int id = is_init ? 0 : next_id();
    printf("{\"src\":\"n%d\",\"dest\":\"c%d\",\"body\":{\"type\":\"%s_ok\",\"in_reply_to\":%d,\"id\":%d}}\n",
           number_after(line, "\"dest\":\"n"), number_after(line, "\"src\":\"c"), is_init ? "init" : "generate",
           number_after(line, "\"msg_id\":"), id);
    fflush(stdout);
    free(line);
    return NULL;
}

int main(int argc, char **argv) {
    if (argc > 1 && argv[1][0]) limit = NULL;
    char line[999];
    while (fgets(line, sizeof line, stdin)) {
        pthread_t thread;
        pthread_create(&thread, NULL, serve, strdup(line));
        pthread_detach(thread);
    }
}
