# Says that the agent is ready, and ends it when the input ends.
echo; cat; kill "$SSH_AGENT_PID"
