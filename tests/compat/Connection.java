import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;

/** Sends batches as they are to a broker on 127.0.0.1. Kafka's producer cannot choose its ID. */
final class Connection implements AutoCloseable {
    private static final short PRODUCE = 0;
    private static final short VERSION = 8;

    private final Socket socket;

    Connection(int port) throws IOException {
        socket = new Socket("127.0.0.1", port);
        socket.setSoTimeout(30_000);
    }

    /** Sends a batch to partition 0. Returns the offset at which the broker has it. */
    long produce(String topic, ByteBuffer batch) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream request = new DataOutputStream(bytes);
        request.writeInt(0); // the size, which is set below
        request.writeShort(PRODUCE);
        request.writeShort(VERSION);
        request.writeInt(0); // correlation ID
        request.writeUTF("compat"); // client ID
        request.writeShort(-1); // no transactional ID
        request.writeShort(-1); // acks
        request.writeInt(30_000); // timeout
        request.writeInt(1); // topics
        request.writeUTF(topic);
        request.writeInt(1); // partitions
        request.writeInt(0);
        request.writeInt(batch.remaining());
        request.write(batch.array(), batch.arrayOffset() + batch.position(), batch.remaining());
        socket.getOutputStream().write(ByteBuffer.wrap(bytes.toByteArray()).putInt(0, bytes.size() - Integer.BYTES).array());

        DataInputStream in = new DataInputStream(socket.getInputStream());
        ByteBuffer response = ByteBuffer.wrap(in.readNBytes(in.readInt()));
        // The correlation ID, the number of topics, the topic, the number of partitions, the partition.
        response.position(4 + 4 + 2 + topic.length() + 4 + 4);
        short error = response.getShort();
        if (error != 0) {
            throw new IOException("the broker answered with error " + error);
        }
        return response.getLong();
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
