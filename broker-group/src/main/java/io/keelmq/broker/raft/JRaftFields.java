package io.keelmq.broker.raft;

import java.lang.reflect.AccessibleObject;
import java.lang.reflect.Field;

/** Opens private members of JRaft 1.4.1. Another version fails at the start. Stateless. */
final class JRaftFields {

  /** Finds a member by reflection. */
  interface Lookup<T> {
    T find() throws ReflectiveOperationException;
  }

  private JRaftFields() {}

  static <T extends AccessibleObject> T open(Lookup<T> lookup) {
    T member = call(lookup);
    member.setAccessible(true);
    return member;
  }

  static Field field(Class<?> owner, String name) {
    return open(() -> owner.getDeclaredField(name));
  }

  static <T> T read(Object owner, String name, Class<T> type) {
    return type.cast(call(() -> field(owner.getClass(), name).get(owner)));
  }

  static void write(Object owner, Field field, Object value) {
    call(
        () -> {
          field.set(owner, value);
          return value;
        });
  }

  static <T> T call(Lookup<T> lookup) {
    try {
      return lookup.find();
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("expected the node of JRaft 1.4.1", e);
    }
  }
}
