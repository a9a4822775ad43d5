package org.ashlar.spring.tests;

import java.io.IOException;
import java.io.InputStream;
import java.io.ObjectInputFilter;
import java.time.Duration;
import org.ashlar.client.Store;
import org.springframework.asm.ClassReader;
import org.springframework.asm.ClassVisitor;
import org.springframework.asm.ClassWriter;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.Opcodes;
import org.springframework.asm.SpringAsmInfo;
import org.springframework.session.FindByIndexNameSessionRepository;

/** Loads a second copy of the starter, for which {@code System.currentTimeMillis} is two hours ahead. That outlasts every tombstone. */
final class FastClock extends ClassLoader {
    private static final FastClock LOADER = new FastClock();

    private FastClock() {
        super(FastClock.class.getClassLoader());
    }

    static Sessions open(Store store, String namespace) {
        try {
            Object serializer = LOADER.loadClass("org.ashlar.spring.AshlarSerializer").getMethod("java", ClassLoader.class, ObjectInputFilter.class)
                    .invoke(null, LOADER, null);
            return Sessions.of((FindByIndexNameSessionRepository<?>) LOADER.loadClass("org.ashlar.spring.AshlarSessionRepository")
                    .getConstructors()[0].newInstance(store, "sessions", null, namespace, serializer));
        } catch (ReflectiveOperationException e) {
            throw new AssertionError(e);
        }
    }

    @Override
    protected synchronized Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (!name.startsWith("org.ashlar.spring.")) {
            return super.loadClass(name, resolve);
        }
        Class<?> loaded = findLoadedClass(name);
        if (loaded != null) {
            return loaded;
        }
        try (InputStream in = getResourceAsStream(name.replace('.', '/') + ".class")) {
            byte[] code = withFastClock(new ClassReader(in));
            return defineClass(name, code, 0, code.length);
        } catch (IOException e) {
            throw new ClassNotFoundException(name, e);
        }
    }

    private static byte[] withFastClock(ClassReader original) {
        ClassWriter changed = new ClassWriter(ClassWriter.COMPUTE_MAXS);
        original.accept(new ClassVisitor(SpringAsmInfo.ASM_VERSION, changed) {
            @Override
            public MethodVisitor visitMethod(int access, String name, String descriptor, String signature, String[] exceptions) {
                return new MethodVisitor(api, super.visitMethod(access, name, descriptor, signature, exceptions)) {
                    @Override
                    public void visitMethodInsn(int opcode, String owner, String method, String type, boolean isInterface) {
                        super.visitMethodInsn(opcode, owner, method, type, isInterface);
                        if (method.equals("currentTimeMillis")) {
                            visitLdcInsn(Duration.ofHours(2).toMillis());
                            visitInsn(Opcodes.LADD);
                        }
                    }
                };
            }
        }, 0);
        return changed.toByteArray();
    }
}
