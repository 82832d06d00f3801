# Opens a shell with Squall in the current folder. See book/src/platforms.md.
name: squall
services:
  squall:
    build:
      context: ../..
      dockerfile: tools/container/Dockerfile
    # Docker's default profile denies personality(ADDR_NO_RANDOMIZE), even with CAP_SYS_PTRACE.
    security_opt: ["seccomp=unconfined", "no-new-privileges=true"]
    cap_drop: [ALL]
    init: true
    volumes: ["${PWD:?set PWD to the folder of your programs}:/work"]
