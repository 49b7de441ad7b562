package io.keelmq.local.demo;

import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The declarations of a class of the JDK as lines of Java. Stateless. */
final class ClassDeclarations {

  private ClassDeclarations() {}

  /**
   * A line for the class, and one for each field, constructor and method. The class is loaded, but
   * not initialized.
   *
   * @return empty if this JVM cannot load the class, or one that it mentions
   */
  static List<String> of(String name) {
    try {
      Class<?> type = Class.forName(name, false, ClassLoader.getSystemClassLoader());
      var members = new ArrayList<String>();
      for (Field field : type.getDeclaredFields()) {
        members.add(line(field, field.getType().getTypeName() + " " + field.getName()));
      }
      for (Constructor<?> constructor : type.getDeclaredConstructors()) {
        members.add(line(constructor, call(constructor)));
      }
      for (Method method : type.getDeclaredMethods()) {
        members.add(line(method, method.getReturnType().getTypeName() + " " + call(method)));
      }
      // Reflection has no fixed order.
      Collections.sort(members);
      members.add(
          0,
          (Modifier.toString(type.getModifiers()) + (type.isInterface() ? " " : " class ") + name)
              .strip());
      return members;
    } catch (ClassNotFoundException | LinkageError e) {
      return List.of();
    }
  }

  private static String line(Member member, String declaration) {
    return "  " + (Modifier.toString(member.getModifiers()) + " " + declaration).strip() + ";";
  }

  private static String call(Executable code) {
    return Stream.of(code.getParameterTypes())
        .map(Class::getTypeName)
        .collect(Collectors.joining(", ", code.getName() + "(", ")"));
  }
}
