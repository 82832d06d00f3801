// Programs for the supervisor's tests. The first argument names one.
#define _GNU_SOURCE
#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/sysinfo.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define MS 1000000L

static long now(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec * 1000 * MS + time.tv_nsec;
}

static uint64_t counter(void) {
#ifdef __x86_64__
    return __builtin_ia32_rdtsc();
#else
    uint64_t ticks, frequency;
    __asm__ volatile("mrs %0, cntvct_el0; mrs %1, cntfrq_el0" : "=r"(ticks), "=r"(frequency));
    return ticks * (1e9 / frequency);
#endif
}

static void time_by_counter(void) {
    uint64_t before = counter();
    sleep(7);
    printf("%lu ms\n", (counter() - before) / MS);
}

static pthread_t start(void *(*function)(void *), void *argument) {
    pthread_t thread;
    assert(pthread_create(&thread, NULL, function, argument) == 0);
    return thread;
}

static void print_file(const char *path) {
    char text[1000] = "";
    assert(read(open(path, O_RDONLY), text, sizeof text - 1) > 0);
    printf("%s", text);
}

// Determinism.

static void entropy(void) {
    uint64_t word;
    printf("%d\n%lx\n", getpid(), *(uint64_t *)getauxval(AT_RANDOM));
    assert(getrandom(&word, 8, 0) == 8);
    printf("%lx\n", word);
    assert(read(open("/dev/urandom", O_RDONLY), &word, 8) == 8);
    printf("%lx\n", word);
    print_file("/proc/sys/kernel/random/uuid");
}

static void machine(void) {
    char folder[100];
    printf("%s", getcwd(folder, sizeof folder));
    for (const char *name = "czab"; *name; name++) {
        char path[200];
        sprintf(path, "%s/%c", folder, *name);
        assert(close(creat(path, 0666)) == 0);
    }
    DIR *entries = opendir(".");
    for (struct dirent *entry; (entry = readdir(entries));) printf(" %s", entry->d_name);
    cpu_set_t cpus;
    sched_getaffinity(0, sizeof cpus, &cpus);
    printf(" cpus %d %d\n", CPU_COUNT(&cpus), get_nprocs());

    struct stat file;
    struct statvfs disk;
    struct rusage usage;
    struct sysinfo system;
    assert(!stat("a", &file) && !statvfs(".", &disk) && !getrusage(RUSAGE_SELF, &usage) && !sysinfo(&system));
    printf("%lu %ld %ld %lu\n", file.st_ino, file.st_mtim.tv_nsec, file.st_ctim.tv_nsec, disk.f_bfree);
    printf("%ld %ld %lu %ld\n", usage.ru_utime.tv_usec, usage.ru_stime.tv_usec, system.freeram, (long)clock());
    printf("%p %p %p %d %d\n", (void *)folder, malloc(1), malloc(1 << 20), getppid(), gettid());
    printf("%s %s\n", realpath("/proc/self/cwd", NULL), realpath("/proc/self/exe", NULL));
#ifdef __x86_64__
    printf("%lu\n", counter());
#else
    register void *signed_address __asm__("x17") = folder, *modifier __asm__("x16") = NULL;
    __asm__("pacia1716" : "+r"(signed_address) : "r"(modifier));
    printf("%p\n", signed_address);
#endif
    print_file("/proc/self/stat");
    assert(open("/proc/self/schedstat", O_RDONLY) < 0 && open("/sys/kernel", O_RDONLY) < 0);
}

static void hardware_random(void) {
#ifdef __x86_64__
    printf("%d %d\n", !!__builtin_cpu_supports("rdrnd"), !!__builtin_cpu_supports("sse2"));
#else
    printf("%d %d\n", !!(getauxval(AT_HWCAP2) & HWCAP2_RNG), !!(getauxval(AT_HWCAP) & HWCAP_ASIMD));
#endif
}

static int total, stream = 2;
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;

static void *add_without_lock(void *unused) {
    int seen = total;
    assert(write(stream, "adding\n", 7) == 7);
    total = seen + 1;
    return unused;
}

static void *add_with_lock(void *unused) {
    for (int round = 0; round < 20; round++) {
        pthread_mutex_lock(&mutex);
        add_without_lock(NULL);
        printf("%d\n", gettid());
        pthread_mutex_unlock(&mutex);
    }
    return unused;
}

static void add(void *(*function)(void *), int count) {
    pthread_t threads[4];
    for (int index = 0; index < count; index++) threads[index] = start(function, NULL);
    for (int index = 0; index < count; index++) pthread_join(threads[index], NULL);
    printf("total %d\n", total);
}

static void race(void) { add(add_without_lock, 2); }
static void race_at_message(void) { stream = 1, race(); }
static void locks(void) { add(add_with_lock, 4); }

// Waits.

#define TAKES(duration, condition) do { \
    long before = now(); \
    assert(condition); \
    assert(now() - before >= (duration) - 20000 && now() - before <= (duration) + 20000); \
} while (0)

static void sleeps(void) {
    struct timespec brief = {0, 100000};
    struct timeval also_brief = {0, 100};
    struct pollfd input = {0, POLLIN, POLLIN};
    struct epoll_event event;
    sem_t never;
    sem_init(&never, 0, 0);
    TAKES(100000, nanosleep(&brief, NULL) == 0);
    TAKES(100000, select(0, NULL, NULL, NULL, &also_brief) == 0 && also_brief.tv_usec == 0);
    TAKES(100000, ppoll(&input, 1, &brief, NULL) == 0 && input.revents == 0);
    TAKES(MS, poll(&input, 1, 1) == 0);
    TAKES(MS, epoll_wait(epoll_create1(0), &event, 1, 1) == 0);
    clock_gettime(CLOCK_REALTIME, &brief);
    brief.tv_nsec += 200000;
    TAKES(200000, sem_timedwait(&never, &brief) < 0 && errno == ETIMEDOUT);
}

static siginfo_t last;
static int ends[2];

static void record(int signal, siginfo_t *info, void *context) {
    last = *info;
    if (signal == SIGUSR2) assert(write(ends[1], "x", 1) == 1);
}

static void handle(int signal, int flags) {
    sigaction(signal, &(struct sigaction){.sa_sigaction = record, .sa_flags = SA_SIGINFO | flags}, NULL);
}

static void timers(void) {
    uint64_t count;
    int timer = timerfd_create(CLOCK_MONOTONIC, 0);
    timerfd_settime(timer, 0, &(struct itimerspec){{0, 10 * MS}, {0, 10 * MS}}, NULL);
    TAKES(10 * MS, read(timer, &count, 8) == 8 && count == 1);
    usleep(30000);
    assert(read(timer, &count, 8) == 8 && count == 3);
    close(timer);

    handle(SIGALRM, 0);
    alarm(2);
    TAKES(2000 * MS, pause() < 0 && last.si_signo == SIGALRM);
    setitimer(ITIMER_REAL, &(struct itimerval){{0, 0}, {0, 20000}}, NULL);
    struct timespec left;
    TAKES(20 * MS, nanosleep(&(struct timespec){0, 50 * MS}, &left) < 0 && left.tv_nsec / MS == 30);

    timer_t posix;
    struct sigevent event = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGALRM, .sigev_value.sival_int = 42};
    assert(timer_create(CLOCK_MONOTONIC, &event, &posix) == 0);
    timer_settime(posix, 0, &(struct itimerspec){{0, 0}, {0, 10 * MS}}, NULL);
    TAKES(10 * MS, poll(NULL, 0, -1) < 0 && last.si_code == SI_TIMER && last.si_value.sival_int == 42);
}

static void *send_signals(void *main_thread) {
    int signals[] = {SIGUSR1, SIGUSR2, SIGUSR1, SIGHUP};
    for (int index = 0; index < 4; index++) {
        usleep(10000);
        if (index == 1 || index == 2) kill(getpid(), signals[index]);
        else pthread_kill(*(pthread_t *)main_thread, signals[index]);
    }
    return NULL;
}

static void signals(void) {
    char byte;
    sem_t never;
    sigset_t hangup;
    pthread_t self = pthread_self();
    assert(pipe(ends) == 0 && sem_init(&never, 0, 0) == 0);
    sigemptyset(&hangup);
    sigaddset(&hangup, SIGHUP);
    sigprocmask(SIG_BLOCK, &hangup, NULL);
    handle(SIGUSR1, 0);
    handle(SIGUSR2, SA_RESTART);
    start(send_signals, &self);
    assert(read(ends[0], &byte, 1) < 0 && errno == EINTR && last.si_pid == getpid());
    assert(read(ends[0], &byte, 1) == 1 && last.si_signo == SIGUSR2);
    assert(sem_wait(&never) < 0 && errno == EINTR);
    assert(sigwaitinfo(&hangup, &last) == SIGHUP && last.si_pid == getpid());
}

static void children(void) {
    int status, parent = getpid();
    handle(SIGCHLD, SA_RESTART);
    int sleeper = fork();
    if (sleeper == 0) pause();
    int first = fork();
    if (first == 0) usleep(10000), _exit(getppid() == parent ? 5 : 1);
    int second = fork();
    if (second == 0) usleep(20000), _exit(6);
    assert(waitpid(first, &status, WNOHANG) == 0);
    assert(waitpid(second, &status, 0) == second && WEXITSTATUS(status) == 6 && last.si_pid == second);
    siginfo_t info;
    assert(waitid(P_ALL, 0, &info, WEXITED) == 0 && info.si_pid == first && info.si_status == 5);
    usleep(10000);
    assert(kill(sleeper, SIGTERM) == 0 && wait(&status) == sleeper && WTERMSIG(status) == SIGTERM);
    assert(wait(NULL) < 0 && errno == ECHILD && kill(sleeper, 0) < 0 && errno == ESRCH);
}

static char bulk[1 << 20];

static void *write_bulk(void *unused) {
    assert(write(ends[1], bulk, sizeof bulk) == sizeof bulk);
    close(ends[1]);
    return unused;
}

static void *post_event(void *event) {
    usleep(10000);
    eventfd_write(*(int *)event, 7);
    return NULL;
}

static void channels(void) {
    static char copy[sizeof bulk + 1];
    for (size_t index = 0; index < sizeof bulk; index++) bulk[index] = index % 251;
    for (int is_pipe = 0; is_pipe < 2; is_pipe++) {
        assert((is_pipe ? pipe(ends) : socketpair(AF_UNIX, SOCK_STREAM, 0, ends)) == 0);
        pthread_t writer = start(write_bulk, NULL);
        usleep(10000);
        assert(pthread_tryjoin_np(writer, NULL) == EBUSY);
        size_t length = 0;
        for (long part; (part = read(ends[0], copy + length, sizeof copy - length)) > 0;) length += part;
        assert(length == sizeof bulk && memcmp(bulk, copy, length) == 0);
        pthread_join(writer, NULL);
    }
    int event = eventfd(0, 0);
    eventfd_t value;
    start(post_event, &event);
    assert(eventfd_read(event, &value) == 0 && value == 7);
}

/* While the poll waits, the supervisor holds a copy of the end that is closed next. */
static void hangups(void) {
    for (int round = 0; round < 1000; round++) {
        char byte;
        assert(pipe(ends) == 0 && poll(&(struct pollfd){.fd = ends[1], .events = POLLIN}, 1, 1) == 0);
        assert(close(ends[1]) == 0 && read(ends[0], &byte, 1) == 0 && close(ends[0]) == 0);
    }
}

static void sharing(void) {
    sem_t *locked = mmap(NULL, 4096, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    sem_init(locked, 1, 0);
    if (fork() == 0) {
        flock(creat("lock", 0666), LOCK_EX);
        usleep(1000);
        sem_post(locked);
        usleep(8500);
        _exit(0);
    }
    assert(sem_wait(locked) == 0 && flock(creat("lock", 0666), LOCK_EX) == 0);
}

static void *outlive(void *main_thread) {
    assert(pthread_join(*(pthread_t *)main_thread, NULL) == 0);
    assert(poll(&(struct pollfd){0, POLLIN}, 1, 10) == 0);
    return NULL;
}

static void main_exits(void) {
    static pthread_t self;
    self = pthread_self();
    start(outlive, &self);
    pthread_exit(NULL);
}

static void refusals(void) {
    long calls[] = {SYS_clone3, SYS_rseq, SYS_io_uring_setup};
    for (int index = 0; index < 3; index++) assert(syscall(calls[index], 0, 0, 0, 0) < 0 && errno == ENOSYS);
    assert(syscall(SYS_write, 1, 8, 8) < 0 && errno == EFAULT);
    assert(nanosleep(&(struct timespec){0, -1}, NULL) < 0 && errno == EINVAL);
    assert(read(99, bulk, 1) < 0 && errno == EBADF);
    assert(socket(AF_INET, SOCK_DGRAM, 0) < 0 && socket(AF_INET6, SOCK_STREAM, 0) < 0 && errno == EAFNOSUPPORT);
    // Go's signal for preemption is dropped.
    handle(SIGURG, 0);
    assert(raise(SIGURG) == 0 && last.si_signo == 0);
}

static void busy_wait(void) { for (long end = now() + 3000 * MS; now() < end;) {} }
static void yield_wait(void) { for (long end = now() + 3000 * MS; now() < end;) sched_yield(); }
static void copy(void) { for (long length; (length = read(0, bulk, 10000)) > 0;) assert(write(1, bulk, length)); }

static void *sleep_long(void *unused) { return sleep(20), unused; }

static void wall_deadline(void) {
    long epoch = time(NULL);
    struct timespec precise;
    struct timeval coarse;
    start(sleep_long, NULL);
    clock_nanosleep(CLOCK_REALTIME, TIMER_ABSTIME, &(struct timespec){epoch + 10, 0}, NULL);
    clock_gettime(CLOCK_REALTIME, &precise);
    gettimeofday(&coarse, NULL);
    dprintf(1, "wall %ld %ld %ld\n", time(NULL) - epoch, precise.tv_sec - epoch, coarse.tv_sec - epoch);
    pause();
}

// Threads that wait without system calls.

static volatile int flag;

static void *raise_flag_twice(void *unused) {
    for (int round = 0; round < 2; round++) usleep(5000), flag++;
    return unused;
}

// The loop has seven states, and prints the one in which it ends.
static void spin_lock(void) {
    sigset_t mask;
    handle(SIGTRAP, 0);
    sigfillset(&mask), sigprocmask(SIG_SETMASK, &mask, NULL);
    start(raise_flag_twice, NULL);
    register int phase = 0;
    while (flag < 2) phase = (phase + 1) % 7;
    printf("%d %ld\n", phase, now());
    sigprocmask(SIG_SETMASK, NULL, &mask);
    assert(sigismember(&mask, SIGTRAP) && signal(SIGTRAP, SIG_DFL) != SIG_DFL);
}

static void on_alarm(int unused) { flag = 1; }
static void spin_until_signal(void) { for (signal(SIGALRM, on_alarm), alarm(1); !flag;) {} }

// The registers repeat in every lap. Only the memory shows the progress.
static void count_in_memory(void) {
    static long left = 256 * 300000000L;
    start(raise_flag_twice, NULL);
#ifdef __x86_64__
    __asm__ volatile("1: subq $256, %0; jnz 1b" : "+m"(left));
#else
    left /= 30;
    __asm__ volatile("1: ldr x9, %0; subs x9, x9, 256; str x9, %0; mov x9, 0; b.ne 1b" : "+Q"(left) :: "x9", "cc");
    // In single steps, the store would fail forever.
    left = 5000000;
    __asm__ volatile("1: ldxr x9, %0; sub x9, x9, 1; stxr w10, x9, %0; cbnz w10, 1b; cbnz x9, 1b" : "+Q"(left) :: "x9", "x10");
    // A probe must keep the registers of SVE.
    if (getauxval(AT_HWCAP) & HWCAP_SVE) {
        long count = 100000000;
        __asm__ volatile(".arch_extension sve; ptrue p0.b; 1: subs %0, %0, 1; b.ne 1b; cntp %0, p0, p0.b" : "+r"(count) :: "cc");
        assert(count == (prctl(PR_SVE_GET_VL) & PR_SVE_VL_LEN_MASK));
    }
#endif
    assert(flag == 0);
}

// Interruptions race with calls and traps, since the thread has spun before.
static void compute_between_calls(void) {
    start(raise_flag_twice, NULL);
    while (flag < 2) {}
    for (int round = 0; round < 300; round++) {
        for (volatile int count = 0; count < 5000 * round; count++) {}
        if (round % 2) counter(); else if (fork() == 0) _exit(0); else wait(NULL);
    }
    printf("%ld\n", now());
}

static void calibrate(void) {
    for (long rounds = 0, elapsed = 0; elapsed < MS; rounds++) {
        long before = now();
        elapsed = now() - before;
        assert(elapsed > 0 && rounds < 20);
    }
}

// Logs.

static void long_log(void) {
    assert(fcntl(2, F_SETFL, O_NONBLOCK) == 0 && ioctl(2, FIONBIO, &(int){1}) == 0);
    for (int line = 0; line < 30000; line++) {
        dprintf(line % 20000 ? 2 : dup(2), "%d\n", line);
    }
}

static void *poll_input(void *unused) {
    assert(poll(&(struct pollfd){0, POLLIN}, 1, 10) == 0 && poll(&(struct pollfd){0, POLLIN}, 1, 10) == 0);
    return unused;
}

static void polled_log(void) {
    pthread_t other = start(poll_input, NULL);
    usleep(1000);
    for (int count = 0; count < 1000; count++) {
        struct pollfd log = {2, POLLOUT};
        assert(poll(&log, 1, 0) == 1 && log.revents == POLLOUT && write(2, "x", 1) == 1);
    }
    pthread_join(other, NULL);
}

// Broken programs.

static void *abort_now(void *unused) { abort(); }

static sem_t turns[2];

static void *take_turns(void *own) {
    for (;;) sem_post(&turns[own == NULL]), sem_wait(&turns[own != NULL]);
}

static void crash(void) { *(volatile int *)8 = 0; }
static void abort_in_thread(void) { pthread_join(start(abort_now, NULL), NULL); }
static void broken_pipe(void) { assert(pipe(ends) == 0 && close(ends[0]) == 0 && write(ends[1], "x", 1)); }
static void spin(void) { for (;;) {} }
static void count(void) { for (;;) flag++; }
static void spin_on_calls(void) { for (;;) close(open("/dev/null", O_RDONLY)); }
static void ping_pong(void) { start(take_turns, turns), take_turns(NULL); }
static void bursts(void) { for (;; usleep(1000)) for (volatile int count = 0; count < 1000000; count++) {} }
static void hoard(void) { memset(malloc(80 << 20), 1, 80 << 20), count(); }
static void flood(void) { for (;;) puts("again"); }
static void flood_log(void) { for (;;) fputs("again", stderr); }
static void open_socket(void) { socket(AF_INET, SOCK_STREAM, 0); }
static void open_signalfd(void) { signalfd(-1, &(sigset_t){0}, 0); }
static void open_fifo(void) { mkfifo("fifo", 0666), open("fifo", O_RDONLY); }

#define CASE(name) {#name, name}

static const struct { const char *name; void (*run)(void); } cases[] = {
    CASE(entropy), CASE(machine), CASE(race), CASE(locks), CASE(sleeps), CASE(timers), CASE(signals),
    CASE(children), CASE(channels), CASE(sharing), CASE(main_exits), CASE(refusals), CASE(busy_wait),
    CASE(yield_wait), CASE(copy), CASE(wall_deadline), CASE(crash), CASE(abort_in_thread), CASE(broken_pipe),
    CASE(spin), CASE(spin_on_calls), CASE(ping_pong), CASE(bursts), CASE(hoard), CASE(flood), CASE(open_fifo),
    {"socket", open_socket}, {"signalfd", open_signalfd}, CASE(hardware_random), CASE(hangups),
    CASE(spin_lock), CASE(spin_until_signal), CASE(count_in_memory), CASE(compute_between_calls), CASE(calibrate),
    CASE(long_log), CASE(polled_log), CASE(count), CASE(flood_log), CASE(time_by_counter), CASE(race_at_message),
};

// Docker's default profile denies the `personality` that fixes addresses.
static int run_as_in_docker(char **command) {
    struct sock_filter code[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, 0), BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_personality, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EPERM), BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
    };
    assert(!prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0));
    assert(!prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &(struct sock_fprog){4, code}));
    return execv(*command, command);
}

int main(int count, char **args) {
    if (count > 2 && strcmp(args[1], "docker") == 0) return run_as_in_docker(args + 2);
    for (size_t index = 0; index < sizeof cases / sizeof *cases; index++) {
        if (count == 2 && strcmp(args[1], cases[index].name) == 0) return cases[index].run(), 0;
    }
    return 2;
}
