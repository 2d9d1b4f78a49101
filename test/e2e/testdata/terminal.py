"""Runs agents in an interactive shell on a terminal. Arguments: the binary, and the service's URL."""

import os
import pty
import signal
import sys

agent = f"'{sys.argv[1]}' agent --server {sys.argv[2]} --instance-id a"
pid, terminal = pty.fork()
if pid == 0:
    os.execvp("bash", ["bash", "--norc", "-i"])
signal.alarm(60)


def ask(line: str, answer: str, end: bytes = b"\n") -> None:
    """Type a line, and wait for the answer. The line's own echo must not contain that."""
    os.write(terminal, line.encode() + end)
    shown = b""
    while answer.encode() not in shown:
        shown += os.read(terminal, 4096)
    print(shown.decode(errors="replace"), flush=True)


# In the background, the shell keeps the terminal.
ask(agent + " -- sh -c 'echo up$((1+1)); exec sleep 60' &", "up2")
ask("kill %1; wait; echo shell$((1+1))", "shell2")
# In the foreground, the program reads it, and the agent gets it back.
program = "sh -c 'echo up$((2+1)); read word; echo got $word'"
ask(f"""sh -c '"$@"; read word; echo then $word' - {agent} -- {program}""", "up3")
ask("one", "got one")
ask("two", "then two")
# Ctrl-C reaches the program and its foreground child, as it does without the agent.
script = """bash -c 'trap "echo trapped; exit 5" INT; sh -c "echo up$((4+1)); exec sleep 60"'"""
for prefix in "", f"{agent} --":
    ask(f"{prefix} {script}", "up5")
    os.write(terminal, b"\x03")
    ask("", "trapped")
    ask("echo code $?", "code 5")
# Ctrl-Z suspends the program and the agent, and fg resumes both.
ask(f"{agent} -- sh -c 'echo up$((5+1)); read word; echo got $word'", "up6")
ask("", "Stopped", end=b"\x1a")
ask("fg", "read word")
ask("six", "got six")
# Without a controlling terminal, the program starts all the same.
detach = f"'{sys.executable}' -c 'import subprocess, sys; subprocess.run(sys.argv[1:], start_new_session=True)'"
ask(f"{detach} {agent} -- sh -c 'echo up$((3+1))'", "up4")
os.kill(pid, signal.SIGKILL)
