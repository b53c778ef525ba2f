import java.nio.charset.StandardCharsets;
import java.util.List;
import myelin.Agent;
import myelin.Claims.ClaimTakeParams;
import myelin.Cluster;
import myelin.Cluster.*;
import myelin.JobMethods.*;
import myelin.Json;
import myelin.Values;
import myelin.Vaults;
import myelin.Vaults.*;

/** The commands that use the typed methods. */
final class Typed {
    private Values<VaultChange> changes;
    private ClusterLock lock;

    Object run(Agent agent, String[] w) throws Exception {
        Vaults vaults = agent.vaults();
        Cluster cluster = agent.cluster();
        switch (w[0]) {
            case "vault-open":
                return Driver.wait(vaults.open(new VaultOpenParams(w[1]))).name();
            case "vault-set":
                Driver.wait(vaults.set(new VaultSetParams(w[1], w[2], Json.read(bytes(w[3])))));
                return "";
            case "vault-get":
                Object value = Driver.wait(vaults.get(new VaultGetParams(w[1], w[2]))).value();
                return value == null ? "" : Json.write(value);
            case "vault-watch":
                changes = Driver.wait(vaults.changes(new VaultChangesParams(w[1])));
                return "";
            case "vault-next":
                VaultChange change = changes.next();
                return change.kind() + " " + change.key();
            case "vault-move":
                move(vaults, w[1], w[2], w[3]);
                return "";
            case "cluster-put":
                return Driver.wait(cluster.put(new ClusterPutParams(w[1], bytes(w[3])).if_(Long.parseLong(w[2])))).isDone();
            case "cluster-get":
                byte[] found = Driver.wait(cluster.get(new ClusterGetParams(w[1]))).value();
                return found == null ? "" : new String(found, StandardCharsets.UTF_8);
            case "lock":
                lock = Driver.wait(cluster.lock(new ClusterLockParams(w[1]).timeoutMs(Long.parseLong(w[2])))).next();
                return lock.fence() > 0;
            case "unlock":
                return Driver.wait(cluster.unlock(new ClusterUnlockParams(lock.lock()))).wasHeld();
            case "claim":
                return Driver.wait(agent.claims().take(new ClaimTakeParams(w[1]))).isOwn();
            case "limit":
                Driver.wait(agent.jobs().limit(new JobLimitParams(w[1]).limit(new JobRateLimit(Long.parseLong(w[2]), 1000))));
                List<JobQueue> queues = Driver.wait(agent.jobs().queues(new JobQueuesParams())).queues();
                return queues.stream().filter(one -> one.queue().equals(w[1])).findAny().get().rateLimit().starts();
            default:
                throw new IllegalArgumentException(w[0]);
        }
    }

    private static void move(Vaults vaults, String vault, String from, String to) throws Exception {
        try (Values<VaultTransaction> turn = Driver.wait(vaults.transaction(new VaultTransactionParams(vault)))) {
            long number = turn.next().transaction();
            Object value = Driver.wait(vaults.get(new VaultGetParams(vault, from).transaction(number))).value();
            List<VaultWrite> changes = List.of(new VaultWrite("delete", from, null), new VaultWrite("set", to, value));
            Driver.wait(vaults.commit(new VaultCommitParams(vault).transaction(number).changes(changes)));
        }
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
