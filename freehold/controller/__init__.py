"""What all operations build on: playbooks, SSH, secrets, the state folder and terminal output."""
